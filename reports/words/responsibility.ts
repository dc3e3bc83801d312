import type { JudgedRun } from "../../runner/judging/index.ts";
import { utcOf } from "./times.ts";

/** A fact for an auditor. */
export interface Fact {
  readonly what: string;
  readonly says: string;
}

/** Who ran it, which drill, which plan, and approved by whom; empty for a journal that doesn't say. */
export function responsibility({ run }: JudgedRun): Fact[] {
  const { by, drillFile, planHash, approval } = run;
  return [
    ...(by ? [{ what: "run by", says: runBy(by) }] : []),
    ...(drillFile ? [{ what: "drill file", says: origin(drillFile) }] : []),
    ...(planHash === undefined ? [] : [{ what: "plan", says: planHash }]),
    ...(approval ? [{ what: "approved by", says: approvedBy(approval, planHash) }] : []),
  ];
}

/**
 * Whoever runs a drill can set the names of their machine and job; the AWS and Kubernetes identities come from those
 * services.
 */
function runBy({ user, host, ci, aws, kubernetes }: NonNullable<JudgedRun["run"]["by"]>): string {
  const job = ci && [ci.name, ci.job, ci.url && `(${ci.url})`].filter(Boolean).join(" ");
  return [
    `${user}@${host}${job ? `, in ${job}` : ""} (claimed)`,
    aws && `on AWS as ${aws}`,
    kubernetes && `on Kubernetes as ${kubernetes}`,
  ]
    .filter(Boolean)
    .join(", ");
}

function origin({ path, sha256, commit, changed }: NonNullable<JudgedRun["run"]["drillFile"]>): string {
  const from =
    commit === undefined
      ? "of no known commit"
      : `${changed ? "CHANGED since" : "of"} ${commit.includes(" ") ? commit : `commit ${commit}`}`;
  return `${path}, ${from}, SHA-256 ${sha256}`;
}

function approvedBy(
  { by, at, hash, key, verified, cosigner }: NonNullable<JudgedRun["run"]["approval"]>,
  planHash: string | undefined,
): string {
  const signed =
    key === undefined
      ? "not signed"
      : verified
        ? `signature verified, key ${key}`
        : `signed with key ${key}, which was not checked`;
  return `${by}, ${utcOf(at)}, ${signed}${cosigner ? `; and by ${cosigner.by}, ${utcOf(cosigner.at)}, signature verified` : ""}${hash === planHash ? "" : `; not this plan, but the drill: ${hash}`}`;
}
