import type { CommandMark, CommandsClient } from "../../../../runner/platform/machines/commands.ts";
import type { ProgramAccess } from "../../../../runner/platform/programs/index.ts";

/** For programs that use neither a cluster nor an AWS account. */
export const noDestination: ProgramAccess = {
  destination: {},
  login: async () => ({ variables: process.env, refresh: async () => {}, release: () => {} }),
  withheld: async () => [],
  otherAccount: async () => [],
  aimedAt: () => noDestination,
};

/** The commands of the sample environment file: a program that cuts power through each machine's management board. */
export const sampleCommands = {
  "power-off": {
    run: ["/ops/power.sh", "off", "$ids"],
    undo: ["/ops/power.sh", "on", "$ids"],
    inForce: ["/ops/power.sh", "is-off", "$ids"],
    timeout: "1m",
    folder: "/ops",
  },
};

/** That program, for the fake machines. */
export class FakeCommands {
  /** By key. */
  readonly marked = new Map<string, CommandMark>();
  /** The ids of machines without power, which no API reports. */
  readonly off = new Set<string>();
  readonly #isThere: (id: string) => boolean;
  readonly #change: (what: string, effect: () => void) => Promise<void>;

  constructor(isThere: (id: string) => boolean, change: (what: string, effect: () => void) => Promise<void>) {
    this.#isThere = isThere;
    this.#change = change;
  }

  client(): CommandsClient {
    return {
      missing: async () => undefined,
      run: async ({ words: [, action, ...ids] }, { mark } = {}) => {
        if (action === "is-off") return { exitCode: ids.every((id) => this.off.has(id)) ? 0 : 1, said: "" };
        if (mark) this.marked.set(mark.key, mark);
        if (action === "off" && !ids.every((id) => this.#isThere(id))) return { exitCode: 2, said: "no such machine" };
        await this.#change(`(here) ${action} ${ids.join(" ")}`, () =>
          ids.forEach((id) => void (action === "off" ? this.off.add(id) : this.off.delete(id))),
        );
        return { exitCode: 0, said: "" };
      },
      capture: async () => ({ exit: this.off.size, stdout: "", output: [] }),
      ended: async () => {},
      marks: async () => [...this.marked.values()].map((mark) => ({ ...mark, path: `/run/${mark.key}.json` })),
      unmark: async (key) => void this.marked.delete(key),
    };
  }
}
