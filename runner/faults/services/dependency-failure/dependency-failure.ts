import { z } from "zod";
import type { Select } from "../../../../scenarios/select.ts";
import { ExpectedError } from "../../../core/index.ts";
import {
  defineFault,
  inNamespaces,
  inventoryRules,
  machineSelects,
  podSelects,
  selectsPods,
  type ActiveCheck,
  type FaultDefinition,
  type PlanContext,
} from "../../../kinds/index.ts";
import { directDestination } from "./destination.ts";
import { byPolicy, isPolicyLeft } from "./by-policy.ts";
import { preparePods } from "./pods.ts";
import { inPods } from "./in-pods.ts";
import { attemptsIn, dependencyScripts } from "./scripts.ts";
import { conflictIn, describeFailure, failureSchema, storedFailure, type Failure } from "./settings.ts";
import { subresource } from "../../kubernetes/containers/ephemeral-containers.ts";
import { changesMachines, machineRecord } from "../../machines/changes/change.ts";

const about = {
  name: "dependency-failure",
  summary: "makes one dependency of pods or machines fail",
  description:
    "The dependency is a Service, a host name or an address range. It refuses connections, hangs, doesn't resolve or is slow, but only for the targets. The fault's packet rules also affect open connections. The targets can still answer their own callers.",
  undoneBy: "removing the packet rules or the NetworkPolicy",
  notes: [
    "In pods, an ephemeral container adds the rules. That needs `patch` on `pods/ephemeralcontainers`, which the built-in `admin` role lacks, and a namespace that admits NET_ADMIN. Pods in their node's network are refused.",
    "If firedrill can't add the ephemeral container, `mode: hang` uses a NetworkPolicy instead, which the network plugin has to enforce. The pods must not be in a mesh or under another egress policy. Their image needs a shell with `nc`, `bash` or `curl`. To block a host name, the image also needs `getent`. The run is inconclusive if a connection stays open despite the policy.",
    "On machines, it needs a way to run commands there (`reach` in the environment file). They must have nftables, iproute2, `bash`, `getent`, `timeout` and util-linux's `setpriv`.",
    "The run is inconclusive if no target tries to reach the dependency. In every mode but `unresolved`, it is also inconclusive if the dependency appears at a new address. The fault doesn't apply to pods that start later. So a drill that hits all pods of a workload is inconclusive if the workload has a new pod when the fault ends.",
  ],
  example: {
    for: "30s",
    select: { namespace: "shop", owner: "deployment/web", pick: 1 },
    to: { host: "db.example.com" },
    mode: "hang",
  },
  schema: failureSchema,
  sparesZone: true,
  wording: { clause: "a dependency of {targets} was disrupted" },
  traits: { hasSetup: true },
} satisfies Partial<FaultDefinition<typeof failureSchema>>;

const onMachines = changesMachines({
  ...about,
  settings: storedFailure,
  scripts: (failure, { key }) => dependencyScripts(key, failure, directDestination(failure.to)),
  ports: ({ to }) => (to.port === undefined ? undefined : [to.port]),
  sparesHosts: () => true,
  describe: (failure, names) =>
    `add packet rules to ${names} so that ${describeFailure(failure)} (undone by removing the rules, which the machine does itself if necessary)`,
  onRestored(output, target, { services }) {
    const attempts = attemptsIn(output);
    if (attempts !== undefined) services?.recordUse?.({ ...target, attempts });
  },
});

const podPermissions = {
  iam: [],
  rbac: [
    ...inventoryRules,
    inNamespaces("", ["pods"], ["get", "patch"]),
    inNamespaces("", ["pods/exec"], ["create", "get"]),
    inNamespaces("", ["services"], ["get"]),
    inNamespaces("discovery.k8s.io", ["endpointslices"], ["list"]),
  ],
  // The plan tries it, and its refusal says how to grant it.
  optionalRbac: [{ ...inNamespaces("", [subresource], ["patch"]), neededFor: "dependencies of pods" }],
};

const meansPods = (select: Select): boolean => selectsPods(select) || select.node !== undefined;

const record = z.union([machineRecord(storedFailure), inPods.record, byPolicy.record]);
type Stored = z.output<typeof record>;
type Way = Partial<FaultDefinition<typeof failureSchema, Stored, Stored>>;

/** Each way has its own layout of the undo record, and only gets the states that it has prepared. */
const wayOf = (state: Stored) => ("types" in state ? byPolicy : "pods" in state ? inPods : onMachines) as Way;

export default defineFault({
  ...about,
  involves: ({ select = {} }) => [select, { isUnbounded: true }],
  selects: [...new Set([...podSelects, ...machineSelects])],
  permissions: { ...podPermissions, eitherPlatform: true },
  conditionalPermissions: [
    {
      neededFor: "dependencies of pods that can't get packet rules",
      iam: [],
      rbac: [inNamespaces("networking.k8s.io", ["networkpolicies"], ["get", "list", "create", "delete"])],
      whenSet: ({ mode, select = {}, via }) => mode === "hang" && via !== "ephemeral-container" && meansPods(select),
      whenPlanned: ({ undo }) => undo?.["types"] !== undefined,
    },
  ],
  requirements: (select) => (meansPods(select) ? { needs: ["kubernetes"], permissions: podPermissions } : onMachines),
  isSelfVerifying: true,
  record,

  async prepare(spec, context) {
    const { id, select = {} } = spec;
    const hitsPods = meansPods(select);
    const conflict = conflictIn(spec, hitsPods);
    if (conflict !== undefined) throw ExpectedError.ofFault(id, conflict);
    if (hitsPods && (select.tags ?? select.leader ?? select.follower) !== undefined)
      throw ExpectedError.ofFault(id, "tags, leader and follower select machines, so they don't go with pods");
    context.plan({ how: describeFailure(spec) });
    if (hitsPods) return preparePods(spec, context);
    const state = (await onMachines.prepare!(spec, context)) as Stored;
    context.plan({ objections: ownWayIn(spec, context) });
    return state;
  },

  claims: (state) => ("pods" in state ? state.pods.map(({ uid }) => uid) : []),
  preflight: (failure, context) => wayOf(context.state).preflight!(failure, context),
  inject: (failure, context) => wayOf(context.state).inject!(failure, context),

  async isActive(failure, context) {
    const checks = (await wayOf(context.state).isActive!(failure, context)) as readonly ActiveCheck[];
    // Requests need not reach every replica.
    const counts = failure.requireUse === false || checks.some(({ active }) => active);
    return checks.map((check) => {
      if (!check.inForce) return check;
      return counts ? { ...check, active: true } : { ...check, says: `${check.says}, but nothing has tried to use it` };
    });
  },

  finalCheck: async (failure, context) => wayOf(context.state).finalCheck?.(failure, context) ?? [],
  undo: (failure, context) => wayOf(context.state).undo!(failure, context),
  fromTags(resources, fault) {
    const way = resources.some(isPolicyLeft) ? byPolicy : resources[0]?.type === "pods" ? inPods : onMachines;
    return way.fromTags!(resources, fault) as Stored;
  },
  reaches: (state, environment) => wayOf(state).reaches?.(state, environment) ?? [],
  byHand: (state, context) => wayOf(state).byHand!(state, context),
});

/** ssh calls the machine, and callers are spared. An agent or a kubelet calls out, like any application. */
function ownWayIn({ to: { cidr, host = "", port } }: Failure, { world }: PlanContext): string[] {
  const { ssm, kubernetes } = world.environment.reach ?? {};
  if (!(ssm ?? kubernetes) || ![undefined, 53, 443, 6443].includes(port)) return [];
  if (cidr === undefined && !(ssm && /^(ssm|ssmmessages|ec2messages)\./i.test(host))) return [];
  return [
    `${cidr ?? host} may include what ${ssm ? "the SSM agent" : "the kubelet"} needs, through which the fault is undone; name the dependency's own host or port, or use reach.ssh`,
  ];
}
