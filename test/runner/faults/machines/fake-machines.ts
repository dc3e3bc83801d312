import { MachineUnreachable, type MachineRef, type Ran } from "../../../../runner/platform/machines/way.ts";
import type { MachinesClient } from "../../../../runner/platform/machines/client.ts";

/**
 * Tracks the faults active on machines as the real client reports them, without running the scripts, which are tested
 * on real shells.
 */
export class FakeMachines {
  /** The tags of each change, by machine and key. */
  readonly inForce = new Map<string, Readonly<Record<string, string>>>();
  /** Machines with a permanent change. */
  readonly acted = new Set<string>();
  /** The result of a script run in a pod's network; undefined for other scripts. */
  inPod: (script: string) => Ran | undefined = () => undefined;
  /** A machine's boot id; empty if unknown. */
  bootOf: (id: string) => string = () => "";
  readonly #isUp: (id: string) => boolean;
  readonly #change: (what: string, effect: () => void) => Promise<void>;

  constructor(isUp: (id: string) => boolean, change: (what: string, effect: () => void) => Promise<void>) {
    this.#isUp = isUp;
    this.#change = change;
  }

  /** Whether a machine has a temporary change. @param exceptKind leaves out the changes of this kind of fault */
  isChanged(id: string, exceptKind?: string): boolean {
    const isLeftOut = (tags: object): boolean => Object.values(tags).join().includes(`"kind":"${exceptKind}"`);
    return [...this.inForce].some(([place, tags]) => place.startsWith(`${id} `) && !isLeftOut(tags));
  }

  client(): MachinesClient {
    const placeOf = ({ id, name }: MachineRef, key = ""): string => {
      if (!this.#isUp(id)) throw new MachineUnreachable(`${name} can't be reached`);
      return `${id} ${key}`;
    };
    return {
      run: async (machine, script) => {
        placeOf(machine);
        if (script.endsWith("/boot_id")) return { exitCode: 0, output: this.bootOf(machine.id) };
        return this.inPod(script) ?? { exitCode: 0, output: "process: 100 1 etcd" };
      },
      act: async (machine) => {
        placeOf(machine);
        await this.#change(`(on ${machine.id}) act`, () => this.acted.add(machine.id));
        return "";
      },
      begin: async (machine, { key, tags }) => {
        const place = placeOf(machine, key);
        if (this.inForce.has(place)) throw new Error(`${machine.name}: ${key} is already in force here`);
        await this.#change(`(on ${machine.id}) begin`, () => this.inForce.set(place, tags));
      },
      see: async (machine, { key }) => {
        const took = this.inForce.has(placeOf(machine, key)) || this.acted.has(machine.id);
        return { took, inForce: took, says: took ? "it is broken" : "all is well" };
      },
      restore: async (machine, { key }) => {
        const place = placeOf(machine, key);
        if (!this.inForce.has(place)) return { said: "restored by the machine itself", started: [] };
        await this.#change(`(on ${machine.id}) restore`, () => this.inForce.delete(place));
        if (this.inForce.has(place)) throw new Error(`${machine.name}: it is broken`);
        return { said: "restored", started: [] };
      },
      marks: async (machine) => {
        const prefix = placeOf(machine);
        return [...this.inForce].flatMap(([place, tags]) =>
          place.startsWith(prefix) ? [{ key: place.slice(prefix.length), tags }] : [],
        );
      },
      close: async () => {},
    };
  }
}
