import { setTimeout as wait } from "node:timers/promises";
import { hasLeader } from "../kubernetes/cluster.ts";
import { kubernetesSabotages, specimenSabotages } from "../kubernetes/sabotage.ts";
import { members } from "../names.ts";
import { childrenOf } from "../procfs.ts";
import { readSabotage, SabotageError, type SabotageName, type SabotageState } from "../sabotage.ts";
import { wrongs } from "../specimen/services/event-settings.ts";
import { ControlError, type ControlApi, type ControlStream } from "./control.ts";
import { heal } from "./heal.ts";
import type { Lab, LabKubernetes } from "./lab.ts";
import { diskBytes, labStatus } from "./status.ts";

export function labRoutes(lab: Lab, life: { stay(): void; end(): void }): ControlApi {
  return {
    routes: {
      "/status": () => labStatus(lab),
      "/stay": () => life.stay(),
      "/shutdown": () => life.end(),
      "/reset": () => heal(lab),
      "/catch-up": () => lab.aws?.catchUp(),
      "/machine": (params) => firstProcessOf(lab, params.get("machine") ?? ""),
      "/snapshot": (params) => (params.get("form") === "normal" ? lab.aws?.normalForm() : lab.aws?.snapshot()),
      "/disk": async () => ({ bytes: await diskBytes() }),
      "/sabotage": (params) => {
        const name = params.get("name");
        if (name === null) return lab.sabotage.list();
        return switchSabotage(lab, name, params.get("on") === "true");
      },
    },
    streams: {
      "/progress": () => (write, gone) => lab.progress.follow((event) => write(`${JSON.stringify(event)}\n`), gone),
      "/console": consoleStream(lab),
    },
  };
}

/** The time allowed to apply a switch that is a cluster object. */
const appliedWithinMs = 4_000;
/** The time allowed to replace the pods that it affects. */
const rolledOutWithinMs = 60_000;
/** The time allowed for the control plane to follow. */
const inForceWithinMs = 20_000;

/** Sabotages that need an optional part of the lab, with its option and its name in a message. */
const requirements = [
  [kubernetesSabotages, "kubernetes", "Kubernetes"],
  [specimenSabotages, "specimen", "the specimen"],
  [wrongs, "events", "events"],
] as const;

async function untilInForce(
  { impatientClient, areFinalizersApplied }: LabKubernetes,
  name: SabotageName,
  on: boolean,
): Promise<void> {
  const isInForce = async (): Promise<boolean> =>
    name === "no-reschedule"
      ? (await hasLeader(impatientClient, "kube-scheduler")) === !on
      : name !== "stuck-terminating" || areFinalizersApplied();
  const deadline = performance.now() + inForceWithinMs;
  while (!(await isInForce()) && performance.now() < deadline) await wait(100);
}

async function switchSabotage(lab: Lab, text: string, on: boolean): Promise<SabotageState[]> {
  try {
    const { name, amount } = readSabotage(text, on);
    for (const [sabotages, part, needs] of requirements) {
      if (!Object.hasOwn(sabotages, name) || lab.config[part]) continue;
      throw new ControlError(
        "unknown-sabotage",
        `the sabotage ${name} needs ${needs}, and lab ${lab.config.name} has none; start it with --${part}`,
      );
    }
    lab.sabotage.set(name, on, amount);
    await lab.etcdLies?.settled();
    if (lab.kubernetes) await untilInForce(lab.kubernetes, name, on);
    await lab.kubernetes?.specimenSabotage?.applied(appliedWithinMs);
    await lab.kubernetes?.specimenSabotage?.rolledOut(name, rolledOutWithinMs);
  } catch (error) {
    if (error instanceof SabotageError) throw new ControlError("unknown-sabotage", error.message);
    throw error;
  }
  return lab.sabotage.list();
}

function consoleStream(lab: Lab): ControlStream {
  return (params) => {
    const console = lab.hypervisor.consoleOf(machineNamed(lab, params.get("machine") ?? ""))!;
    return async (write, gone) => {
      write(console.text());
      if (params.get("follow") !== "true") return;
      const stop = console.follow(write);
      await new Promise((resolve) => gone.addEventListener("abort", resolve));
      stop();
    };
  };
}

/**
 * The newest machine, dead or alive, with this instance id, address, node name, short name (`peer-3`) or `Name` tag.
 */
function machineNamed(lab: Lab, asked: string): string {
  const id = asked.startsWith("i-")
    ? asked
    : (lab.hypervisor.machineAt(addressIn(asked))?.instanceId ?? lab.hypervisor.newestNamed(asked));
  if (id !== undefined && lab.hypervisor.consoleOf(id)) return id;
  throw new ControlError("unknown-instance", `lab ${lab.config.name} has no machine "${asked}"; ${choices(lab)}`);
}

/** The id in the world of a running machine's first process, whose namespaces are the machine's. */
function firstProcessOf(lab: Lab, asked: string): { pid: number } {
  const id = machineNamed(lab, asked);
  const machine = lab.hypervisor.machines().find(({ spec }) => spec.instanceId === id);
  const pid = machine && childrenOf(machine.shepherd)[0];
  if (pid === undefined)
    throw new ControlError(
      "unknown-instance",
      `${id} is not running; list the running machines with: firedrill lab status --lab ${lab.config.name}`,
    );
  return { pid };
}

/** Of a name such as `ip-10-200-1-7.eu-west-1.compute.internal`, by which nodes are called, or of an address itself. */
const addressIn = (name: string): string =>
  /^ip-(\d+)-(\d+)-(\d+)-(\d+)(\.|$)/.exec(name)?.slice(1, 5).join(".") ?? name;

function choices({ config }: Lab): string {
  const node = config.kubernetes ? ", the name of a node" : "";
  return `give an instance id${node} or one of ${members.map((member) => member.short).join(", ")}`;
}
