import { test } from "node:test";
import { faultContract } from "firedrill/testing";

const contract = await faultContract(new URL("latency.ts", import.meta.url), {
  settings: { latencyMs: 500 },
  target: "reviews",
  snapshot: async ({ name }) => (await fetch(`http://127.0.0.1:8474/proxies/${name}`)).json(),
});

for (const { name, run } of contract) await test(name, run);
