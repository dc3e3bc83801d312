import type { FakeMachines } from "../runner/faults/machines/fake-machines.ts";
import type { Happenings } from "./happenings.ts";
import type { Sabotage } from "./sabotage.ts";

/** A process tree: systemd starts the supervisor, which starts the child that has the port. */
export const database = {
  unit: "patroni.service",
  container: "db",
  supervisor: "patroni",
  child: "postgres",
  port: 5432,
};

const restartsAfterMs = { supervisor: 1_000, child: 9_000 };

/** The service on each machine, and what scripts find out about it. The scripts are tested on real shells. */
export class Services {
  readonly #machines: FakeMachines;
  readonly #sabotage: Sabotage;
  readonly #happenings: Happenings;
  /** Each as a machine's id and `supervisor` or `child`. */
  readonly #restarted = new Set<string>();
  readonly #rebooted = new Set<string>();

  constructor(machines: FakeMachines, sabotage: Sabotage, happenings: Happenings) {
    this.#machines = machines;
    this.#sabotage = sabotage;
    this.#happenings = happenings;
    machines.bootOf = (id) => `${id} boot ${this.#rebooted.has(id) ? 2 : 1}`;
  }

  rebooted(id: string): void {
    this.#rebooted.add(id);
  }

  /** Restarts what was killed. */
  react(): void {
    for (const id of this.#machines.acted)
      for (const [process, afterMs] of Object.entries(restartsAfterMs)) {
        const key = `${id} ${process}`;
        if (!this.#restarted.has(key)) this.#happenings.later(key, afterMs, () => this.#restarted.add(key));
      }
  }

  isDown(id: string): boolean {
    return !this.#runs(id, "child") || this.#sabotage.affects("child-stays-down", id);
  }

  #runs(id: string, process: keyof typeof restartsAfterMs): boolean {
    if (this.#sabotage.affects("unit-stays-down", id)) return false;
    return !this.#machines.acted.has(id) || this.#restarted.has(`${id} ${process}`);
  }

  /** The output of a script that looks for processes; undefined for other scripts. */
  answer(id: string, script: string): string | undefined {
    const selector = /^listed_pids\(\) \{\n(.*)/m.exec(script)?.[1];
    if (selector === undefined) return undefined;
    const { supervisor, child, port } = database;
    const lines: string[] = [];
    // By its port only the child is found, and by its name only the supervisor, unless the script asks for more.
    const label = selector.includes("/comm") ? "child" : "process";
    if (this.#runs(id, "supervisor") && !selector.includes("/proc/net/tcp"))
      lines.push(`process: 100 1 ${supervisor}`, "state: 100 1 S");
    if (!this.isDown(id) && script.includes(`${label}: `))
      lines.push(`${label}: 101 2 ${child}`, `state: 101 100 S :${port.toString(16)}`);
    return lines.join("\n");
  }
}
