import { defaultQuotaBytes } from "../../platform/index.ts";
import { identify, type Finding, type Seen } from "../risk.ts";

const nearQuota = 0.8;

const inGiB = (bytes: number): string => `${(bytes / 1024 ** 3).toFixed(2)} GiB`;

export function etcdMajority({ snapshot, forecasts }: Seen): Finding[] {
  const found = forecasts.find(({ service }) => service.kind === "etcd");
  if (!found || found.forecast.unknown !== undefined) return [];
  const { zones, wants, needs, works, worst } = found.forecast;
  const sick = snapshot.etcd!.members.filter(({ learner, healthy }) => !learner && !healthy);
  const silent = sick.map(({ name, silence }) => ({
    object: `etcd member ${name}`,
    field: "status",
    value: silence ?? "does not follow the leader",
  }));
  const outage = { severity: "high", service: "etcd" } as const;
  const proof = { drill: "etcd-quorum-loss", set: {} };
  if (works < needs) {
    return [
      {
        ...identify("etcd-down"),
        ...outage,
        says: `etcd is down: ${works} of ${wants} members are healthy, and it needs ${needs}`,
        evidence: silent,
        leads: "Nothing can be written, and Kubernetes on top of it cannot change anything.",
        fix: "Bring the unhealthy members back.",
      },
    ];
  }
  const risks: Finding[] = [];
  if (worst?.state === "down") {
    risks.push({
      ...identify("etcd-one-machine"),
      ...outage,
      says: `etcd goes down if ${worst.things[0]!.name} is lost`,
      evidence: [{ object: "etcd", field: "healthy voters", value: `${works} of ${wants}` }, ...silent],
      leads: "Nothing can be written until it is back.",
      fix:
        wants < 3
          ? "Run three members, each on its own machine."
          : `${sick.length > 0 ? "Bring the unhealthy members back, and give" : "Give"} each member its own machine.`,
      proof,
    });
  } else {
    for (const { state, things, left } of zones) {
      if (state !== "down") continue;
      const zone = things[0]!.name;
      risks.push({
        ...identify("etcd-one-zone", zone),
        ...outage,
        says: `etcd goes down if ${zone} is lost`,
        evidence: [
          { object: "etcd", field: `healthy voters in ${zone}`, value: `${works - left} of ${works}` },
          ...silent,
        ],
        leads: `${left} of its members would be left, and quorum needs ${needs}: nothing can be written until the zone is back.`,
        fix: "Spread the members evenly over three zones.",
        proof,
      });
    }
    if (sick.length > 0) {
      risks.push({
        ...identify("etcd-member-down", undefined, "etcd"),
        severity: "medium",
        says: `${sick.length} of ${wants} etcd members ${sick.length === 1 ? "is" : "are"} not healthy`,
        evidence: silent,
        leads: "It takes fewer further failures to lose quorum.",
        fix: "Bring them back, or replace them.",
        proof: { drill: "etcd-member-loss", set: {} },
      });
    }
  }
  return risks;
}

export function etcdUpkeep({ snapshot: { etcd } }: Seen): Finding[] {
  const members = etcd?.members ?? [];
  const voters = members.filter(({ learner }) => !learner);
  const versions = new Set(members.flatMap(({ version }) => version ?? []));
  const full = members.filter(
    ({ dbSizeBytes = 0, quotaBytes = defaultQuotaBytes }) => quotaBytes > 0 && dbSizeBytes >= nearQuota * quotaBytes,
  );
  const isQuotaKnown = full.every(({ quotaBytes }) => quotaBytes !== undefined);
  const alarmed = members.filter(({ alarms }) => alarms.length > 0);
  const risks: Finding[] = [];

  if (alarmed.length > 0) {
    risks.push({
      ...identify("etcd-alarm", undefined, "etcd"),
      severity: "high",
      says: "etcd has raised an alarm",
      evidence: alarmed.map(({ name, alarms }) => ({
        object: `etcd member ${name}`,
        field: "alarms",
        value: alarms.join(", "),
      })),
      leads: "It refuses writes, or has members whose data differs.",
      fix: "Compact and defragment, or replace the member, then disarm the alarm.",
    });
  }
  if (full.length > 0) {
    risks.push({
      ...identify("etcd-space", undefined, "etcd"),
      severity: "medium",
      says: `the etcd database is near ${isQuotaKnown ? "its" : "the default"} quota`,
      evidence: full.map(({ name, dbSizeBytes = 0, quotaBytes }) => ({
        object: `etcd member ${name}`,
        field: "dbSize",
        value: `${inGiB(dbSizeBytes)}${quotaBytes === undefined ? "" : ` of ${inGiB(quotaBytes)}`}`,
      })),
      leads: `At its quota${isQuotaKnown ? "" : " (2 GiB, unless --quota-backend-bytes says otherwise)"} it refuses every write.`,
      fix: "Compact and defragment it, or raise the quota.",
    });
  }
  if (versions.size > 1) {
    risks.push({
      ...identify("etcd-versions", undefined, "etcd"),
      severity: "low",
      says: "etcd members run different versions",
      evidence: members.map(({ name, version = "not known" }) => ({
        object: `etcd member ${name}`,
        field: "version",
        value: version,
      })),
      leads:
        "This should only last for the hours of an upgrade: the cluster has the features of the oldest version, and the mix is rarely tested for long.",
      fix: "Finish the upgrade.",
    });
  }
  if (voters.length > 0 && voters.length % 2 === 0) {
    risks.push({
      ...identify("etcd-even", undefined, "etcd"),
      severity: "low",
      says: `etcd has an even number of members: ${voters.length}`,
      evidence: [{ object: "etcd", field: "voters", value: String(voters.length) }],
      leads: `It survives the loss of ${voters.length / 2 - 1}, no more than with one member fewer, and has one more that can fail.`,
      fix: "Run an odd number.",
    });
  }
  return risks;
}
