import { asTracked } from "../../../scenarios/schema.ts";
import { platformKey, type Environment } from "../../environment/index.ts";
import type { Approval, DrillOrigin, RunBy, VerifiedRun } from "../../journal/index.ts";
import type { JudgedRun, VerdictValue } from "../../judging/index.ts";
import { environmentNameOf } from "../gate/baseline.ts";
import { fingerprintOf } from "../gate/measure.ts";

/** One run, summarised for an auditor. Plain data. */
export interface TestedRun {
  readonly run: string;
  readonly drill: string;
  readonly title: string;
  /** What it is meant to show. */
  readonly why: string;
  readonly tags: readonly string[];
  readonly environment: string;
  /** Identifies the platform, whatever its file is called. */
  readonly platform: string;
  /** What the platform is, in words: `AWS account 123456789012, eu-west-1`. */
  readonly scope: readonly string[];
  /** UTC, ISO 8601. */
  readonly startedAt: string;
  readonly endedAt: string;
  readonly verdict: VerdictValue;
  readonly headline: string;
  /** Who ran it, which file of which commit, who approved it; null where the journal doesn't say. */
  readonly by: RunBy | null;
  readonly drillFile: DrillOrigin | null;
  readonly planHash: string | null;
  readonly approval: Approval | null;
  /** What was broken. */
  readonly faults: readonly { readonly id: string; readonly says: string; readonly targets: readonly string[] }[];
  readonly objectives: readonly {
    readonly name: string;
    readonly objective: string;
    readonly verdict: VerdictValue;
    readonly measured: string;
    readonly why: string;
  }[];
  /** Faults that were never seen to be undone. */
  readonly leftBroken: readonly string[];
  /** A fingerprint of faults, probes and SLOs: of two runs with the same one, the later is a retest of the earlier. */
  readonly asked: string;
  /** Whether its journal is unmodified. */
  readonly record: VerifiedRun;
}

/** Pure. */
export function testedRun(judged: JudgedRun, record: VerifiedRun): TestedRun {
  const { run, verdict, environment, scenario, faults, slos } = judged;
  return {
    run: run.id,
    drill: run.drill,
    title: run.title,
    why: run.why,
    tags: run.tags,
    environment: environmentNameOf(judged),
    // Each lab is a separate platform, but all are alike.
    platform: environment.enter ? "lab" : platformKey(environment),
    scope: scopeOf(environment),
    startedAt: run.startedAt,
    endedAt: run.endedAt,
    verdict: verdict.value,
    headline: verdict.headline,
    by: run.by ?? null,
    drillFile: run.drillFile ?? null,
    planHash: run.planHash ?? null,
    approval: run.approval ?? null,
    faults: faults.flatMap(({ id, says, targets, injectedMs }) =>
      injectedMs === null ? [] : [{ id, says, targets: targets.map(({ name }) => name) }],
    ),
    objectives: slos.map(({ name, objective, verdict: value, measured, reason, cause }) => ({
      name,
      objective,
      verdict: value,
      measured,
      why: cause ?? reason,
    })),
    leftBroken: faults.flatMap(({ open, says }) => (open ? [says] : [])),
    asked: fingerprintOf([scenario.faults, scenario.probes, scenario.load, scenario.slos.map(asTracked)]),
    record,
  };
}

function scopeOf({ aws, kubernetes, etcd, enter }: Environment): string[] {
  if (enter) return ["an emulated platform on one machine"];
  return [
    ...(aws ? [`AWS account ${aws.accountId}, ${aws.region}`] : []),
    ...(kubernetes
      ? [
          `Kubernetes ${kubernetes.context}${kubernetes.clusterUid === undefined ? "" : `, cluster ${kubernetes.clusterUid}`}`,
        ]
      : []),
    ...(etcd ? [`etcd ${etcd.clusterId}`] : []),
  ];
}
