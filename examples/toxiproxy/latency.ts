import { setTimeout } from "node:timers/promises";
import { defineFault, z } from "firedrill/plugin";

// Not a setting, so that a drill can't point the fault at another server.
const api = "http://127.0.0.1:8474";

async function request<T>(method: string, path: string[], body?: object): Promise<T> {
  const url = [api, "proxies", ...path.map(encodeURIComponent)].join("/");
  const response = await fetch(url, { method, body: JSON.stringify(body) });
  const text = await response.text();
  // An undo may run twice, or before the toxic was added.
  const isGone = method === "DELETE" && response.status === 404;
  if (!response.ok && !isGone) throw new Error(`${method} ${url} answered ${response.status}: ${text}`);
  return JSON.parse(text || "null") as T;
}

export default defineFault({
  name: "toxiproxy-latency",
  summary: "delays the responses that pass through a Toxiproxy",
  schema: z.object({ latencyMs: z.int().min(1).max(60_000).describe("The delay, in milliseconds") }),
  example: { latencyMs: 500 },
  noun: "proxy",
  wording: { participle: "slowed down" },
  undoneBy: "removing the toxic",

  async targets() {
    const proxies = await request<Record<string, { upstream: string }>>("GET", []);
    return Object.entries(proxies).map(([name, { upstream }]) => ({ name, labels: { upstream } }));
  },

  async prepare(_settings, { target, fault, refuse }) {
    const { enabled, listen } = await request<{ enabled: boolean; listen: string }>("GET", [target.name]);
    if (!enabled) refuse(`proxy ${target.name} is disabled; enable it first`);
    // Named in advance, so that the undo finds it even if inject never returns.
    return { toxic: `firedrill-${fault}`, listen };
  },

  async inject({ latencyMs }, { target, state }) {
    const toxic = { name: state.toxic, type: "latency", attributes: { latency: latencyMs } };
    await request("POST", [target.name, "toxics"], toxic);
  },

  // A toxic may be listed and delay nothing, so this also times a request through the proxy.
  async isActive({ latencyMs }, { target, state, signal }) {
    const toxics = await request<{ name: string }[]>("GET", [target.name, "toxics"]);
    if (!toxics.some(({ name }) => name === state.toxic)) return false;
    const answered = fetch(`http://${state.listen}/`, { method: "HEAD", signal });
    const isSlow = await Promise.race([answered.then(() => false), setTimeout(Math.min(latencyMs / 2, 500), true)]);
    return isSlow || { active: false, partly: true, says: `the toxic on ${target.name} delays nothing` };
  },

  async undo(_settings, { target, state }) {
    await request("DELETE", [target.name, "toxics", state.toxic]);
  },
});
