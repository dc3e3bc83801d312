import type { FakeAws } from "../runner/faults/aws/fake-aws.ts";

/** Calls that succeed and do nothing. */
const ignored: Readonly<Record<string, string>> = {
  "volume-stays-detached": "AttachVolume",
  "launch-stays-suspended": "ResumeProcesses",
};

/** A platform's sabotages, by the lab's names. */
export class Sabotage {
  readonly #on: ReadonlySet<string>;
  readonly #broken = new Set<string>();
  /** The ids of the machines and pods that were hit, and of their replacements. */
  readonly victims = new Set<string>();

  constructor(names: readonly string[], aws: FakeAws) {
    this.#on = new Set(names);
    const calls = Object.entries(ignored).flatMap(([name, call]) => (this.has(name) ? [call] : []));
    if (calls.length > 0) aws.meddle = (what) => (calls.some((call) => what.startsWith(call)) ? "ignored" : undefined);
    aws.hasCapacity = !this.has("no-replacement");
  }

  has(name: string): boolean {
    return this.#on.has(name);
  }

  /** For a sabotage that spares everything but the {@link victims}. */
  affects(name: string, id: string): boolean {
    return this.has(name) && this.victims.has(id);
  }

  /** Whether a machine is broken in that way; under the sabotage it stays broken after the undo. */
  keeps(name: "acl-stays" | "groups-stay" | "no-restart", machine: string, isBroken: boolean): boolean {
    if (isBroken) this.#broken.add(`${name} ${machine}`);
    return isBroken || (this.has(name) && this.#broken.has(`${name} ${machine}`));
  }
}
