/**
 * An approval is a hash of a plan's targets, undo record and settings, so each released kind keeps the layout that it was
 * released with. A kind that is not listed here has all its settings in its plan. The faults know nothing of this.
 */
import type { UndoRecord } from "../../core/index.ts";
import { undoDigest, type Environment } from "../../environment/index.ts";
import type { Fault } from "../fault.ts";
import { shownUrl } from "../../../scenarios/passwords.ts";

type Values = Readonly<Record<string, unknown>>;

interface ReleasedLayout {
  /** The plan's settings, from those of the drill and from what each call of `prepare` returned. Without it, there are none. */
  settings?(settings: Values, states: readonly Values[]): Values | undefined;
  /** Its undo record has no `lastsMs`. */
  readonly omitsDuration?: true;
  /** The key of its record whose value has `fault` and `lastsMs` again. */
  readonly repeatsHeaderIn?: string;
  /** For a sweep: adds what an earlier version left out of a record, from the environment that the run began with. */
  upgradeRecord?(record: UndoRecord, original: Environment): UndoRecord;
}

const aws: Readonly<Record<string, ReleasedLayout>> = {
  "asg-launch-failure": { repeatsHeaderIn: "exclusion" },
  "asg-suspend": { settings: ({ processes }) => ({ processes }) },
  "ecs-task-stop": {},
  "edge-rule": { settings: ({ url }) => ({ url: shownUrl(String(url)) }) },
  "elasticache-failover": {},
  "etcd-member-kill": {},
  "fis-experiment": { settings: (_settings, [state]) => experimentSettings(state as unknown as Experiment) },
  "instance-isolate": {},
  "instance-reboot": {},
  "instance-stop": { settings: ({ how }) => (how === "crash" ? { how } : undefined) },
  "instance-terminate": { settings: ({ how }) => ({ how }) },
  "node-loss": {},
  "rds-failover": {
    settings: (_settings, states) => ({
      promote: Object.fromEntries(states.flatMap(({ id, reader }) => (reader ? [[id, reader]] : []))),
    }),
  },
  "volume-detach": {},
  "zonal-shift": {
    settings: (_settings, [{ dnsNames } = {}]) => (dnsNames ? { names: dnsNames } : undefined),
    omitsDuration: true,
  },
  "zone-partition": { settings: (_settings, [{ elsewhere } = {}]) => ({ elsewhere }) },
  "zone-power-loss": { repeatsHeaderIn: "nodePools" },
};

/** What an approval covers of the state of `fis-experiment`. */
interface Experiment {
  readonly actions: object;
  readonly stops: readonly string[];
  readonly isExact: boolean;
  readonly steps: readonly { action: string; count: number; zones: string[]; resources: { id: string }[] }[];
}

function experimentSettings({ actions, stops, isExact, steps }: Experiment): Values | undefined {
  // A template that is refused is not resolved.
  if (Object.keys(actions).length === 0) return undefined;
  const resolved = steps.map(({ action, count, zones, resources }) => [
    action,
    { count, zones, ids: resources.map(({ id }) => id) },
  ]);
  return { actions, stops, ...(isExact && { resolved: Object.fromEntries(resolved) }) };
}

const signalLayout: ReleasedLayout = {
  settings: (_settings, [state]) => ({ signal: state!["signal"], pods: state!["pods"] }),
};

const kubernetes: Readonly<Record<string, ReleasedLayout>> = {
  "chaos-mesh": {},
  "container-signal": signalLayout,
  "cpu-throttle": {},
  "daemon-kill": { settings: (settings) => settings },
  "daemon-stop": signalLayout,
  "deployment-scale": {},
  "network-deny": {},
  "node-drain": {
    settings: ({ within, kill, workloads }, [state]) => ({
      withinMs: within,
      ...(kill === true && { kill }),
      ...(workloads !== undefined && { keptOut: { workloads, select: state!["drained"] } }),
    }),
  },
  "pod-evict": { settings: ({ within, ...others }) => ({ withinMs: within, ...others }) },
  "pod-kill": { settings: (settings) => settings },
  "rollout-restart": {},
};

const machines: Readonly<Record<string, ReleasedLayout>> = {
  command: {
    // Version 0.4.0 recorded no digest, but kept a copy of the scripts that its first part covers.
    upgradeRecord(record, original) {
      const command = original.commands?.[String(record["command"])];
      const digest = command && undoDigest(command, original)?.split("-")[0];
      return { ...(digest && { undoDigest: digest }), ...record };
    },
  },
  "clock-skew": {},
  "cpu-pressure": {},
  "dependency-failure": { settings: (settings) => settings },
  "disk-fail": {},
  "disk-fill": {},
  "disk-slow": {},
  "dns-failure": {},
  during: {},
  "etcd-defrag": { settings: ({ timeout }) => ({ timeoutMs: timeout }) },
  "etcd-member-add": {},
  "etcd-member-replace": {},
  "etcd-restore": {
    settings: ({ snapshotAge }, [state]) => ({ snapshot: state!["snapshot"], snapshotAgeMs: snapshotAge }),
  },
  "etcd-space": {},
  "event-poison": { settings: ({ count }, [state]) => ({ topic: state!["topic"], count }) },
  "memory-pressure": {},
  "mesh-latency": {},
  "network-cut": {},
  "network-slow": {},
  "process-kill": {
    settings: (_settings, [state]) => ({
      places: (state!["places"] as Values[]).map(({ target, machine }) => ({ target, machine })),
    }),
  },
  "process-pause": {},
  "route-delay": { settings: (_settings, [state]) => state!["helper"] as Values },
  "route-error": { settings: (_settings, [state]) => state!["helper"] as Values },
  "service-stop": {},
  surge: { omitsDuration: true },
};

const layouts = new Map(Object.entries({ ...aws, ...kubernetes, ...machines }));

/** A plugin has none, even if it is called `during`, which no built-in kind reserves. */
export function releasedLayoutOf({ name, host }: Pick<Fault, "name" | "host">): ReleasedLayout | undefined {
  return host ? undefined : layouts.get(name);
}
