import { observersNeed } from "../../scenarios/observers.ts";
import { actsOf, type ProbeSpec, type Scenario } from "../../scenarios/schema.ts";
import type { Select } from "../../scenarios/select.ts";
import { workOfCommand, type Plan } from "../core/index.ts";
import {
  observersNamespace,
  ownNamespace,
  wallsOf,
  lookupOf,
  withCandidates,
  type Environment,
  type EnvironmentPart,
} from "../environment/index.ts";
import {
  callerRules,
  clusterRules,
  conditionalFor,
  followingRules,
  jobRule,
  leaseRule,
  nodeInventoryRules,
  observerRules,
  reachingRules,
  requirementsOf,
  routeOf,
  serviceNamedBy,
  type Fault,
  type Kinds,
  type Permissions,
} from "../kinds/index.ts";
import { managedReadActions } from "../platform/index.ts";
import { discoveryPermissions } from "../undoing/index.ts";
import { mayHitMachines } from "./host-needs.ts";
import { addHarnessRules, addStartRules, addWatchdogRules, RuleSet, type ScopedRule } from "./roles.ts";
import { allowedNamespaces, asksForPods, podsSeenBy } from "./target-policy.ts";

export interface Rights {
  /** IAM actions, sorted. */
  readonly iam: readonly string[];
  readonly rbac: readonly ScopedRule[];
  /** Without these some of the drills can't be run. */
  readonly platforms: ReadonlySet<EnvironmentPart>;
}

/** The calls that every AWS inventory makes, whatever the kinds. */
export const lookActions: readonly string[] = [
  "autoscaling:DescribeAutoScalingGroups",
  "autoscaling:DescribeScalingActivities",
  "ec2:DescribeAvailabilityZones",
  "ec2:DescribeInstances",
  "ec2:DescribeVolumes",
];

interface RightsOptions {
  readonly environment?: Environment | undefined;
  /** Include optional ones, which a drill can do without. */
  readonly looks?: boolean;
  /** Include those that the harness itself needs in this environment, for the lock and the watchdog. */
  readonly harness?: boolean;
  /** Include only the harness's permissions that a run can't start without. */
  readonly start?: boolean;
  /** Include those that only some plans need, if this one does. */
  readonly plan?: Plan | undefined;
  /** The only namespaces that are visible; by default, as the environment file says. */
  readonly limitedTo?: readonly string[] | undefined;
}

function declaredLimit(environment: Environment | undefined): readonly string[] | undefined {
  return environment?.kubernetes?.namespaceUid === undefined ? undefined : environment.kubernetes.namespaces;
}

/**
 * The permissions that these drills need to break, watch and undo, including by a sweep, and to watch the environment's
 * walls. A namespaced rule is requested only in the selection's namespace; if the drill names none, in those that the
 * environment allows; failing that, cluster-wide.
 */
export function rightsOf(
  scenarios: readonly Scenario[],
  kinds: Kinds,
  { looks: withLooks = false, harness = false, start = false, environment, limitedTo, plan }: RightsOptions = {},
): Rights {
  const iam = new Set<string>();
  const visible = limitedTo ?? declaredLimit(environment);
  const rules = new RuleSet(visible);
  const platforms = new Set<EnvironmentPart>();
  const add = (
    { iam: actions, rbac: needed = [], optionalRbac = [], eitherPlatform }: Permissions,
    named: string | undefined,
    unnamed: readonly string[] | undefined,
  ): void => {
    const optional = optionalRbac.filter(({ namespaced, topology }) => !visible || namespaced || topology);
    const rbac = withLooks ? [...needed, ...optional] : needed;
    if (actions.length > 0 && !eitherPlatform) platforms.add("aws");
    if (rbac.length > 0 && !eitherPlatform) platforms.add("kubernetes");
    for (const action of actions) iam.add(action);
    for (const rule of rbac)
      rules.add(
        rule,
        rule.only !== undefined
          ? [rule.only]
          : named !== undefined
            ? [named]
            : rule.own
              ? [ownNamespace(environment)]
              : unnamed,
      );
  };
  const addReach = (): void => {
    platforms.add("reach");
    if (environment?.reach?.ssm) add({ iam: ["ssm:GetCommandInvocation", "ssm:SendCommand"] }, undefined, undefined);
    const { kubernetes } = environment?.reach ?? {};
    if (kubernetes) add({ iam: [], rbac: reachingRules }, kubernetes.namespace, undefined);
  };
  const walls = environment && wallsOf(environment).probes;
  const checksOnMachines = withLooks && Object.values(environment?.healthChecks ?? {}).some((one) => one.onMachine);
  for (const scenario of scenarios) {
    const { probes, limits } = scenario;
    const allowed = allowedNamespaces(environment, limits);
    // These reach any port of a pod, so they are only offered for drills that are about a mesh.
    if (harness && Object.values(probes).some((spec) => spec["mesh"] === true))
      for (const { select } of scenario.faults)
        add({ iam: [], optionalRbac: callerRules }, allowed ? undefined : select?.namespace, allowed);
    for (const spec of actsOf(scenario)) {
      const { kind } = spec;
      const select = withCandidates(spec.select, environment);
      if (lookupOf(spec.select?.notRole ?? spec.select?.role, environment)?.onMachine) addReach();
      const { undo, observesFromNodes } = kinds.faults[kind]!;
      const { permissions, needs = [] } = requirementsOf(kinds.faults[kind], select);
      if (checksOnMachines && kinds.faults[kind]!.selects.includes("tags") && !select?.namespace) addReach();
      if (needs.includes("reach") || (observesFromNodes && withLooks && environment?.reach)) addReach();
      for (const part of ["commands", "events", "etcd"] as const) if (needs.includes(part)) platforms.add(part);
      add(permissions, select?.namespace, allowed);
      // To say what else is in the zone.
      if (withLooks && permissions.iam.length > 0 && select?.zone !== undefined)
        iam.add("ec2:DescribeNetworkInterfaces");
      if (withLooks) for (const action of permissions.optionalIam ?? []) iam.add(action);
      const planned = plan && [...plan.faults, ...(plan.responses ?? [])].find(({ id }) => id === spec.id);
      for (const { iam: actions, rbac = [], whenPlanned } of conditionalFor(kinds.faults[kind], spec)) {
        if (!whenPlanned || (planned && whenPlanned(planned))) add({ iam: actions, rbac }, select?.namespace, allowed);
        else if (withLooks) {
          const optionalRbac = environment && !environment.kubernetes ? [] : rbac;
          // A sweep for what it leaves in the cluster searches every kind.
          if (undo && optionalRbac.length > 0)
            add({ iam: [], optionalRbac: discoveryPermissions.rbac, eitherPlatform: true }, undefined, allowed);
          add({ iam: actions, optionalRbac, eitherPlatform: true }, select?.namespace, allowed);
        }
      }
      if (select?.mesh) add(meshPermissions(kinds.faults[kind]!, select.mesh), undefined, meshNamespaces(environment));
      add({ iam: [], rbac: kinds.faults[kind]!.kubernetes?.rbacFor?.(select ?? {}) ?? [] }, select?.namespace, allowed);
      const pods = podsSeenBy(permissions);
      const checksPods =
        pods === "none" &&
        environment?.kubernetes &&
        (mayHitMachines(spec, kinds) || (kind !== workOfCommand.kind && asksForPods(environment)));
      if (checksPods) add({ iam: [], rbac: nodeInventoryRules }, undefined, undefined);
      if (pods !== "none" && withLooks)
        add({ iam: [], rbac: followingRules, eitherPlatform: true }, select?.namespace, allowed);
      // A machine or a node may have pods of any namespace.
      const takesNodes = pods === "all" || checksPods;
      if (withLooks && takesNodes)
        add({ iam: [], rbac: [jobRule, leaseRule], eitherPlatform: true }, undefined, undefined);
      if (withLooks && pods === "some")
        add({ iam: [], rbac: [jobRule, leaseRule], eitherPlatform: true }, select?.namespace, allowed);
      // What can be left behind must be found again when the journal is lost, and every run looks for what others left.
      if (undo || withLooks)
        add(
          {
            iam: permissions.iam.length > 0 ? discoveryPermissions.iam : [],
            rbac: permissions.rbac ? discoveryPermissions.rbac : [],
            eitherPlatform: true,
          },
          select?.namespace,
          allowed,
        );
    }
    for (const spec of Object.values({ ...probes, ...walls })) {
      const { kind, select, ...own } = spec;
      if (spec.optional && (!withLooks || (serviceNamedBy(spec, kinds.probes[kind]) && !environment?.traffic)))
        continue;
      const lacksCluster = environment && !environment.kubernetes && kinds.probes[kind]!.needs?.includes("kubernetes");
      if (spec.optional && lacksCluster) continue;
      const required = new Set(platforms);
      const observers = observersNeed([spec]);
      if (observers.pods || observers.machines || spec["mesh"] === true) platforms.add("observers");
      if (observers.machines) addReach();
      if (observers.pods || withLooks)
        for (const namespace of observerNamespaces(spec, kinds, environment)) {
          const rbac = [...clusterRules, ...observerRules.start, ...observerRules.remove];
          add({ iam: [], rbac, optionalRbac: observerRules.fit }, namespace, undefined);
        }
      const { permissions, needs = [], requirements } = kinds.probes[kind]!;
      const { namespace } = own as { namespace?: unknown };
      const where = select?.namespace ?? (typeof namespace === "string" ? namespace : undefined);
      const besides = requirements?.({ kind, ...(select && { select }), ...own }, environment);
      for (const one of [permissions, ...(besides?.permissions ? [besides.permissions] : [])])
        add(one, where, allowedNamespaces(environment));
      if (besides?.elsewhere)
        add(besides.elsewhere.permissions, besides.elsewhere.namespace, allowedNamespaces(environment));
      for (const platform of needs) platforms.add(platform);
      if (besides?.needs?.includes("reach")) addReach();
      if ([...needs, ...(besides?.needs ?? [])].includes("kubernetes"))
        add({ iam: [], rbac: clusterRules }, undefined, undefined);
      if (spec.optional) for (const part of platforms) if (!required.has(part)) platforms.delete(part);
    }
  }
  if (harness && environment?.kubernetes) addHarnessRules(rules, environment, withLooks);
  if (start && environment?.kubernetes) addStartRules(rules, environment);
  if (iam.size > 0) for (const action of lookActions) iam.add(action);
  if (iam.size > 0 && environment?.aws?.scope?.vpcs) iam.add("ec2:DescribeSubnets");
  if (iam.size > 0 && withLooks) iam.add("autoscaling:DescribeInstanceRefreshes");
  if (iam.size > 0 && withLooks)
    for (const { kind } of scenarios.flatMap(({ faults }) => faults))
      for (const action of servingActions(kinds.faults[kind]!)) iam.add(action);
  return { iam: [...iam].sort(), rbac: rules.all(), platforms };
}

/** To find the tasks on the machines that a fault hits, and to check that those machines serve again. */
function servingActions({ selects, permissions }: Fault): readonly string[] {
  if (!selects.includes("role") && !permissions.iam.some((action) => /^(fis:|ec2:(?!Describe))/.test(action)))
    return [];
  return [
    "elasticloadbalancing:DescribeTargetGroups",
    "elasticloadbalancing:DescribeTargetHealth",
    ...managedReadActions.ecs,
  ];
}

/** What a fault needs where the mesh is installed. A sidecar is in the selected pod, so for a proxy it is optional. */
function meshPermissions({ permissions, kubernetes }: Fault, part: Select["mesh"]): Permissions {
  const { rbac = [], optionalRbac = [] } = permissions;
  const [needed, optional] = [
    [...nodeInventoryRules, ...rbac],
    [...optionalRbac, ...followingRules],
  ];
  return part === "proxy"
    ? { iam: [], optionalRbac: [...needed, ...optional] }
    : { iam: [], rbac: [...needed, ...(kubernetes?.controlPlaneRbac ?? [])], optionalRbac: optional };
}

/** Where an environment lets the parts of a mesh be hit; undefined if that is no fixed list. */
function meshNamespaces(environment: Environment | undefined): readonly string[] | undefined {
  const namespaces = environment?.kubernetes?.extraNamespaces ?? [];
  return namespaces.some((name) => name.includes("*")) ? undefined : allowedNamespaces(environment, { namespaces });
}

/** Where a probe has observers in pods, or may get one for its Service. */
function observerNamespaces(spec: ProbeSpec, kinds: Kinds, environment: Environment | undefined): string[] {
  const service = serviceNamedBy(spec, kinds.probes[spec.kind]);
  if (!observersNeed([spec]).pods && !(service && environment?.observers)) return [];
  return [routeOf(spec)?.namespace ?? observersNamespace(environment, service?.namespace)];
}

/**
 * What a watchdog needs: the rights of the faults and probes that leave something to undo, the lock, and its Secret.
 */
export function undoRightsOf(
  scenarios: readonly Scenario[],
  kinds: Kinds,
  environment: Environment | undefined,
): Rights {
  const left = scenarios.map((scenario) => ({
    ...scenario,
    faults: actsOf(scenario).filter(({ kind }) => kinds.faults[kind]!.undo !== undefined),
    respond: [],
    probes: Object.fromEntries(
      Object.entries(scenario.probes)
        .filter(([, { kind }]) => kinds.probes[kind]!.undo !== undefined)
        .map(([name, spec]) => [name, { ...spec, observers: undefined }]),
    ),
  }));
  const rights = rightsOf(left, kinds, {
    looks: true,
    environment: environment && { ...environment, walls: undefined },
  });
  const rules = new RuleSet(declaredLimit(environment));
  for (const { apiGroup, resource, verbs, namespace } of rights.rbac)
    rules.add(
      { apiGroups: [apiGroup], resources: [resource], verbs, namespaced: true },
      namespace === undefined ? undefined : [namespace],
    );
  for (const spec of scenarios.flatMap(({ probes }) => Object.values(probes)))
    for (const rule of observerRules.remove) rules.add(rule, observerNamespaces(spec, kinds, environment));
  if (environment?.kubernetes) addWatchdogRules(rules, environment);
  return { ...rights, rbac: rules.all() };
}

/** Whether these drills may run a command in a container. Any drill may inspect a node that `reach` covers. */
export function mayExec(scenarios: readonly Scenario[], kinds: Kinds, environment: Environment): boolean {
  if (!environment.kubernetes) return false;
  if (environment.reach?.kubernetes) return true;
  return rightsOf(scenarios, kinds, { looks: true, environment }).rbac.some(({ resource }) => resource === "pods/exec");
}

export function haveUndo(scenarios: readonly Scenario[], kinds: Kinds): boolean {
  return scenarios.some((scenario) => actsOf(scenario).some(({ kind }) => kinds.faults[kind]?.undo !== undefined));
}

/** The sections that the drills need and the environment file lacks, one line each. */
export function absentFrom(environment: Environment, rights: Pick<Rights, "platforms">): string[] {
  return absentParts(environment, rights).map(
    (platform) =>
      `the environment file has no section ${platform}${platform === "observers" ? " (such as observers: { namespace: firedrill })" : ""}, which this needs`,
  );
}

export function absentParts(environment: Environment, { platforms }: Pick<Rights, "platforms">): EnvironmentPart[] {
  return [...platforms].filter((platform) => !environment[platform]);
}

/**
 * What these permissions allow far beyond a drill, where no condition can prevent it: one sentence each, for whoever
 * grants or approves them.
 */
export function powersOf({ iam, rbac }: Pick<Rights, "iam" | "rbac">, environment: Environment | undefined): string[] {
  return [...onAws(iam, environment?.aws?.passRoles), ...inCluster(rbac)];
}

function onAws(iam: Rights["iam"], roles: readonly string[] | undefined): string[] {
  const sentences = {
    "ssm:SendCommand": "ssm:SendCommand gives root on every instance it is allowed for, and the role of that instance",
    "ec2:RunInstances":
      "ec2:RunInstances with a custom launch template gives root on new machines, in any subnet and from any image",
    "iam:PassRole": roles
      ? `iam:PassRole gives such machines, and so whoever holds it, all permissions of ${roles.join(", ")}`
      : "iam:PassRole is as powerful as the roles it covers, so it is printed only for those under aws.passRoles in the environment file; name the roles of your launch templates there, if they have any",
    "fis:StartExperiment": "fis:StartExperiment acts with all permissions of the role that the template names",
  };
  return Object.entries(sentences).flatMap(([action, sentence]) => (iam.includes(action) ? [sentence] : []));
}

/** Whoever decides what a pod runs has that pod's privileges. */
const runsCode =
  /^(?:patch (?:pods|pods\/ephemeralcontainers|deployments|statefulsets|daemonsets|rollouts)|create (?:pods\/exec|jobs))$/;

function inCluster(rbac: Rights["rbac"]): string[] {
  return [...Map.groupBy(rbac, ({ namespace }) => namespace)].flatMap(([namespace, rules]) => {
    const where = namespace === undefined ? "in every namespace" : `in namespace ${namespace}`;
    const rights = rules.flatMap(({ resource, verbs }) => verbs.map((verb) => `${verb} ${resource}`));
    const ofChaosMesh = rules.some(({ apiGroup }) => apiGroup === "chaos-mesh.org")
      ? [`Chaos Mesh objects ${where} are carried out by its daemon, which is root on every node`]
      : [];
    if (rights.includes("create pods")) {
      const remedy =
        namespace === "kube-system"
          ? "; give reach.kubernetes.namespace a namespace of its own, away from the cluster's controllers"
          : "";
      return [`create pods ${where} gives root on every node, and any service account there${remedy}`, ...ofChaosMesh];
    }
    const running = rights.filter((right) => runsCode.test(right));
    return [
      ...(running.length === 0
        ? []
        : [
            `the right to ${running.join(", ")} ${where} allows running any code as the service accounts there, and as root on nodes where privileged pods are allowed`,
          ]),
      ...ofChaosMesh,
    ];
  });
}
