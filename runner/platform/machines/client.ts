import type { ConfigSnapshot } from "../../../scenarios/config-snapshot.ts";
import type { Clock } from "../../core/index.ts";
import type { Environment } from "../../environment/index.ts";
import { asChange } from "../changes.ts";
import {
  beginningScript,
  listingScript,
  marksIn,
  restoredIn,
  restoringScript,
  seeingScript,
  type MachineChange,
  type MachineMark,
  type Restored,
} from "./changes.ts";
import type { KubernetesClient } from "../kubernetes/index.ts";
import { reachByKubernetes } from "./kubernetes.ts";
import { reachLocal } from "./local.ts";
import { markingErrors, withErrors } from "./script-errors.ts";
import type { MachineRef, MachineWay, Ran, WayOwner } from "./way.ts";
import { reachBySsh } from "./ssh.ts";
import { reachBySsm } from "./ssm.ts";
import type { Variables } from "../proxy.ts";
import type { SsmClient } from "../aws/index.ts";

interface Options {
  readonly signal?: AbortSignal | undefined;
}

interface MachineSighting {
  readonly took: boolean;
  /** It is active, whether or not its effect is visible right now. */
  readonly inForce: boolean;
  /** `etcd is stopped` */
  readonly says: string;
}

export type MachinesClient = ReturnType<typeof clientOf>;

type Reach = NonNullable<Environment["reach"]>;

export interface Links {
  readonly variables: Variables;
  readonly clock: Clock;
  readonly snapshot?: ConfigSnapshot | undefined;
  readonly connectSsm: () => Promise<SsmClient>;
  readonly connectKubernetes: () => Promise<KubernetesClient>;
  /** For the pods of `reach.kubernetes`. */
  readonly owner?: WayOwner;
  readonly warn?: ((line: string) => void) | undefined;
}

export function connectMachines(reach: Reach, links: Links): MachinesClient {
  return clientOf(wayOf(reach, links));
}

function wayOf(
  { ssh, ssm, kubernetes }: Reach,
  { variables, clock, snapshot, connectSsm, connectKubernetes, owner, warn }: Links,
): MachineWay {
  if (ssh) return reachBySsh(ssh, { variables, clock, snapshot });
  if (ssm) return reachBySsm(connectSsm);
  if (kubernetes) return reachByKubernetes(kubernetes, { connect: connectKubernetes, clock, owner, warn });
  return reachLocal(variables);
}

export function clientOf(way: MachineWay) {
  const succeed = async (machine: MachineRef, script: string, { signal }: Options): Promise<string> => {
    const { exitCode, output } = await way.run(machine, script, signal);
    if (exitCode !== 0) throw new Error(`${machine.name}: ${output || `it exited with ${exitCode}`}`);
    return output;
  };
  const see = async (
    machine: MachineRef,
    change: Pick<MachineChange, "key" | "seen">,
    options: Options = {},
  ): Promise<MachineSighting> => {
    const said = await succeed(machine, markingErrors(seeingScript(change)), options);
    const [, how, says] = /^(took|idle|not) (.*)$/m.exec(said) ?? [];
    if (how === undefined || says === undefined)
      throw new Error(
        `cannot tell whether it took effect on ${machine.name}: the check printed ${said === "" ? "nothing; make sure that the output of commands there gets back to firedrill" : `“${said}”`}`,
      );
    return { took: how === "took", inForce: how !== "not", says: how === "took" ? says : withErrors(says, said) };
  };
  return {
    ...(way.isOneMachine && { isOneMachine: way.isOneMachine }),
    /** Runs a script that changes nothing. */
    run: (machine: MachineRef, script: string, { signal }: Options = {}): Promise<Ran> =>
      way.run(machine, script, signal),
    /**
     * Runs a script that makes an irreversible change.
     *
     * @returns its output
     * @throws if it didn't exit with 0
     */
    act: (machine: MachineRef, script: string, options: Options = {}): Promise<string> =>
      asChange(() => succeed(machine, script, options)),
    /**
     * Makes a change that the machine restores by itself when its time is up; the timer is set before the change is
     * made.
     *
     * @throws if it couldn't be made, or already exists; nothing of it is left behind then
     */
    begin: async (machine: MachineRef, change: MachineChange, options: Options = {}): Promise<void> =>
      void (await succeed(machine, beginningScript(change), options)),
    see,
    /**
     * Restores a change now, unless the machine already has, and checks that it is gone.
     *
     * @throws when it is still in force, or a service that failed meanwhile stays down
     */
    async restore(
      machine: MachineRef,
      change: Pick<MachineChange, "key" | "seen">,
      options: Options = {},
    ): Promise<Restored> {
      const said = await asChange(() => succeed(machine, restoringScript(change.key), options));
      const { took, says } = await see(machine, change, options);
      if (took) throw new Error(`${machine.name}: ${says}`);
      return restoredIn(said);
    },
    /** All changes that are in force there, whoever made them. */
    marks: async (machine: MachineRef, options: Options = {}): Promise<MachineMark[]> =>
      marksIn(await succeed(machine, listingScript, options)),
    close: async () => way.close?.(),
  };
}
