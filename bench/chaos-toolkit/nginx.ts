/** An nginx on loopback that can be made to answer 503, and curl as the witness of that. */
import { readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { freePort } from "../../test/scratch.ts";
import { scratch, scratchFile, start } from "../measure.ts";
import { nginxConfig } from "../nginx.ts";
import type { Check } from "./tools.ts";

export async function startNginx() {
  const port = await freePort();
  const url = `http://127.0.0.1:${port}/`;
  const config = scratchFile(
    "nginx.conf",
    nginxConfig(`log_format times '$msec $status';
      access_log witness.log times if=$arg_witness;
      server { listen 127.0.0.1:${port}; if (-f ${scratch}/down) { return 503; } return 200 ok; }`),
  );
  const env = { PATH: `${process.env.PATH}:/usr/sbin` };
  const background = (...command: string[]) => start("setpriv", ["--pdeathsig", "KILL", ...command], { env });
  const nginx = background("nginx", "-e", "stderr", "-p", scratch, "-c", config);
  await start("curl", ["-sS", "--retry", "5", "--retry-connrefused", url], { env }).ended;
  const witness = background("curl", "-s", "-o", "/dev/null", "--rate", "500/s", `${url}?witness=[1-1000000]`);
  return {
    url,
    async failFor(ms: number): Promise<void> {
      const file = scratchFile("down", "");
      await sleep(ms);
      rmSync(file);
    },
    /** The witness's requests, as nginx logged them to the millisecond. */
    witnessed: (): Check[] =>
      [...readFileSync(join(scratch, "witness.log"), "utf8").matchAll(/^(\S+) (\d{3})$/gm)].map(([, at, status]) => ({
        startMs: Number(at) * 1e3,
        endMs: Number(at) * 1e3 + 1,
        isGood: status === "200",
      })),
    async close(): Promise<void> {
      for (const { child } of [witness, nginx]) child.kill();
      await Promise.allSettled([witness.ended, nginx.ended]);
    },
  };
}
