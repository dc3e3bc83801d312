// What was really done to the simulated platform, and what was wrong with it, read from its state and not from a journal.
import { delayKeys } from "../../runner/faults/mesh/mesh-latency/mesh-latency.ts";
import { chaosKinds, chaosResource } from "../../runner/platform/kubernetes/api.ts";
import type { Raw } from "../raw.ts";
import type { SimulatedPlatform } from "./platform.ts";
import type { Span } from "./truth.ts";
import { isReady } from "./workloads.ts";

interface Condition {
  readonly of: "machine" | "node" | "pod" | "workload" | "other";
  /** A machine also goes by the name of its node. */
  readonly names: readonly string[];
  readonly how: string;
}

/** Something that a call did. It has no length if there is nothing to undo, as after a kill. */
export interface Damage extends Condition, Span {}

/** Something that did not do its work, for whatever reason. */
export interface Ailment extends Condition, Span {}

/** The calls that leave nothing to undo, with their target. */
const blows = [
  { of: "machine", call: /^\(on (\S+)\) act/ },
  { of: "pod", call: /^(?:delete pods|create pods\/eviction) (\S+)/ },
  { of: "pod", call: /^create pods\/exec (\S+) (?:KILL|TERM|INT|QUIT)/ },
] as const;

export class DamageLog {
  readonly damages: Damage[] = [];
  readonly ailments: Ailment[] = [];
  readonly #platform: SimulatedPlatform;
  readonly #now: () => number;
  /** The conditions that hold now, whether or not a call caused them. */
  readonly #damaged = new Map<string, Span>();
  readonly #ailing = new Map<string, Span>();
  /** The first value of each setting. */
  readonly #atFirst = new Map<string, string>();
  readonly #nodes = new Map<string, string>();
  readonly #podsAtFirst: ReadonlyMap<string, number>;
  #callsUnderWay = 0;

  constructor(platform: SimulatedPlatform, now: () => number) {
    this.#platform = platform;
    this.#now = now;
    this.#podsAtFirst = this.#workingPods();
    this.#look();
    const { onChanged, aws } = platform;
    const { meddle } = aws;
    platform.onChanged = () => {
      onChanged();
      this.#look();
    };
    aws.meddle = (what) => {
      const instead = meddle?.(what);
      if (instead === undefined) this.#called(what);
      return instead;
    };
  }

  #called(what: string): void {
    this.#look();
    for (const { of, call } of blows) {
      const [, name] = call.exec(what) ?? [];
      if (name === undefined) continue;
      const names = of === "machine" ? this.#namesOf(name) : [name];
      this.damages.push({ of, names, how: "killed", fromMs: this.#now(), toMs: this.#now() });
    }
    this.#callsUnderWay += 1;
    // The effect follows in the same turn.
    queueMicrotask(() => {
      this.#look();
      this.#callsUnderWay -= 1;
    });
  }

  #look(): void {
    for (const { metadata, spec } of this.#all("nodes"))
      this.#nodes.set(spec.providerID.split("/").at(-1), metadata.name);
    const damages = this.#follow(this.#damaged, [...this.#ofMachines(), ...this.#ofCluster(), ...this.#ofAccount()]);
    for (const one of damages) if (/terminated|rebooted|restarted/.test(one.how)) one.toMs = one.fromMs;
    if (this.#callsUnderWay > 0) this.damages.push(...damages);
    this.ailments.push(...this.#follow(this.#ailing, this.#unwell()));
  }

  /** Ends the spans whose condition is over, and returns those that begin. */
  #follow(open: Map<string, Span>, conditions: readonly Condition[]): (Condition & Span)[] {
    const now = new Map(conditions.map((one) => [`${one.names[0]} ${one.how}`, one]));
    for (const [key, span] of open) {
      if (now.has(key)) continue;
      span.toMs = Math.min(span.toMs, this.#now());
      open.delete(key);
    }
    return [...now].flatMap(([key, condition]) => {
      if (open.has(key)) return [];
      const span = { ...condition, fromMs: this.#now(), toMs: Infinity };
      open.set(key, span);
      return span;
    });
  }

  #ofMachines(): Condition[] {
    const { aws } = this.#platform;
    const attached = new Set([...aws.volumes.values()].map(({ attachment }) => attachment?.instanceId));
    const isRuns = (group: string): boolean => "firedrill:run" in (aws.securityGroups.get(group)?.tags ?? {});
    const closed = [...aws.interfaces.values()].flatMap(({ instance, groups }) =>
      groups.some(isRuns) ? instance : [],
    );
    return [...aws.instances.values()].flatMap(({ id, state }) => {
      const changes = [...aws.machines.inForce.keys()].filter((place) => place.startsWith(`${id} `));
      const ways =
        state === "terminated"
          ? { [`terminated ${id}`]: !this.#platform.diedAlone(id) }
          : {
              stopped: state !== "running",
              rebooted: aws.rebooting.has(id),
              "powered off": aws.commands.off.has(id),
              closed: closed.includes(id),
              "cut off": aws.isCutOff(id),
              "without its disk": !attached.has(id),
              ...Object.fromEntries(changes.map((place) => [`changed ${place}`, true])),
            };
      return conditionsOf("machine", this.#namesOf(id), ways);
    });
  }

  #ofCluster(): Condition[] {
    const { kubernetes } = this.#platform.aws;
    const policies = this.#all("networkpolicies").map(({ spec }) => Object.entries(spec.podSelector.matchLabels ?? {}));
    const disrupted = chaosKinds
      .flatMap((kind) => this.#all(chaosResource(kind).name))
      .flatMap(({ spec }) => Object.values(spec.selector.pods ?? {}).flat());
    return [
      ...this.#all("pods").flatMap(({ metadata: { name, uid, labels, annotations = {} }, spec }) =>
        conditionsOf("pod", [name], {
          frozen: [...(kubernetes.processes.get(name)?.values() ?? [])].includes("T"),
          denied: policies.some((all) => all.length > 0 && all.every(([key, value]) => labels[key] === value)),
          throttled: this.#differs(`cpu of ${uid}`, spec.containers[0].resources?.limits?.cpu),
          delayed: delayKeys.delay in annotations,
          "with packet rules": kubernetes.helpers.withRules.has(uid),
          disrupted: disrupted.includes(name),
        }),
      ),
      ...this.#all("nodes").flatMap(({ metadata, spec }) =>
        conditionsOf("node", [metadata.name], { cordoned: spec.unschedulable === true }),
      ),
      ...["deployments", "daemonsets", "statefulsets"]
        .flatMap((resource) => this.#all(resource))
        .flatMap(({ metadata: { name }, spec }) => {
          const stamp = JSON.stringify(spec.template?.metadata?.annotations);
          return conditionsOf("workload", [name], {
            [`scaled to ${spec.replicas}`]: this.#differs(`replicas of ${name}`, spec.replicas),
            [`restarted ${stamp}`]: this.#differs(`template of ${name}`, stamp),
          });
        }),
    ];
  }

  #ofAccount(): Condition[] {
    const { groups, shifts, waf } = this.#platform.aws;
    return [
      ...[...groups.values()].flatMap(({ name, suspended, launchTemplate, zones }) =>
        conditionsOf("other", [`group ${name}`], {
          suspended: this.#differs(`processes of ${name}`, suspended.toSorted().join()),
          "unable to launch": this.#differs(`template of group ${name}`, launchTemplate?.id),
          "without a zone": this.#differs(`zones of ${name}`, zones.toSorted().join()),
        }),
      ),
      ...shifts.inForce().flatMap(({ id }) => conditionsOf("other", [id], { shifted: true })),
      ...[...waf.rules.values()].flat().flatMap(({ name }) => conditionsOf("other", [name], { blocking: true })),
    ];
  }

  #unwell(): Condition[] {
    const platform = this.#platform;
    const machines = Map.groupBy(platform.aws.instances.values(), ({ name }) => name.split(".")[0]!);
    const working = this.#workingPods();
    return [
      ...[...machines].flatMap(([name, all]) =>
        conditionsOf("machine", [name], {
          "out of service": !all.some((one) => platform.serves(one)),
          "not replaced": all.every(({ state }) => state === "terminated"),
        }),
      ),
      ...[...this.#podsAtFirst].flatMap(([app, pods]) => {
        const wanted = this.#all("deployments").find(({ metadata }) => metadata.name === app)?.spec.replicas ?? pods;
        return conditionsOf("workload", [app], { "short of pods": (working.get(app) ?? 0) < Math.min(pods, wanted) });
      }),
      ...this.#all("pods").flatMap((pod) =>
        conditionsOf("pod", [pod.metadata.name], {
          "not ready": !isReady(pod),
          "shutting down": pod.metadata.deletionTimestamp !== undefined,
        }),
      ),
    ];
  }

  /** How many pods of each app are ready, and really answer. */
  #workingPods(): Map<string, number> {
    // Nothing here replaces a Job's pods.
    const pods = this.#all("pods").filter(
      (pod) =>
        pod.metadata.ownerReferences?.[0]?.kind !== "Job" &&
        isReady(pod) &&
        this.#platform.cluster!.answers(pod.metadata),
    );
    return new Map(
      [...Map.groupBy(pods, ({ metadata }) => metadata.labels.app)].map(([app, all]) => [app, all.length]),
    );
  }

  #differs(setting: string, value: unknown): boolean {
    if (!this.#atFirst.has(setting)) this.#atFirst.set(setting, String(value));
    return this.#atFirst.get(setting) !== String(value);
  }

  #namesOf(machine: string): string[] {
    return [this.#platform.aws.instances.get(machine)!.name.split(".")[0]!, this.#nodes.get(machine) ?? []].flat();
  }

  #all(resource: string): Raw[] {
    const { cluster, aws } = this.#platform;
    return cluster ? aws.kubernetes.all(resource) : [];
  }
}

function conditionsOf(of: Condition["of"], names: readonly string[], ways: Record<string, boolean>): Condition[] {
  return Object.entries(ways).flatMap(([how, isSo]) => (isSo ? { of, names, how } : []));
}
