import { request } from "node:http";
import { metadataAddress } from "../names.ts";
import { pause } from "../time.ts";
import { messageOf } from "../errors.ts";

export interface Switches {
  isOn(name: string): boolean;
  close(): void;
}

const retryMs = 1_000;

/** Where a machine asks for them: at the metadata service, which no network rule can block. */
export const switchesPath = "/lab/sabotage";

/**
 * The world sends a line with the active switches at each change, out of band of everything under test. While it is
 * unreachable, the last known state applies.
 */
export function followSwitches(log: (line: string) => void, changed: () => void = () => {}): Switches {
  const closing = new AbortController();
  let on = new Set<string>();

  const follow = (): Promise<void> =>
    new Promise((resolve, reject) => {
      const call = request(
        { host: metadataAddress, path: switchesPath, agent: false, signal: closing.signal },
        (response) => {
          let pending = "";
          response.setEncoding("utf8").on("data", (text: string) => {
            const lines = (pending + text).split("\n");
            pending = lines.pop() ?? "";
            const last = lines.at(-1);
            if (last === undefined) return;
            on = new Set(JSON.parse(last) as string[]);
            changed();
          });
          response.on("end", resolve);
          response.on("error", reject);
        },
      );
      call.on("error", reject);
      call.end();
    });
  const run = async (): Promise<void> => {
    while (!closing.signal.aborted) {
      try {
        await follow();
      } catch (error) {
        if (!closing.signal.aborted) log(`sabotage: ${messageOf(error)}`);
      }
      await pause(retryMs, closing.signal);
    }
  };
  run().catch((error: unknown) => log(`sabotage: ${String(error)}`));
  return { isOn: (name) => on.has(name), close: () => closing.abort() };
}
