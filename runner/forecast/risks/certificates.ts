import type { Finding, Seen, Severity } from "../risk.ts";
import type { Snapshot } from "../snapshot.ts";

type Certificate = NonNullable<Snapshot["certificates"]>[number];

const dayMs = 86_400_000;
const soonMs = 30 * dayMs;
const nowMs = 7 * dayMs;

const kinds: Readonly<
  Record<Certificate["of"], { readonly name: string; readonly leads: string; readonly fix: string }>
> = {
  "api-server": {
    name: "the API server certificate",
    leads: "Kubelets and users stop trusting the API server: running pods keep running, but nothing is replaced.",
    fix: "Renew it (kubeadm certs renew apiserver), and restart the API servers.",
  },
  kubeconfig: {
    name: "the client certificate in the kubeconfig",
    leads: "Everyone who uses this kubeconfig is refused, including firedrill, which then cannot undo anything.",
    fix: "Renew it (kubeadm certs renew admin.conf), or log in with a plugin that renews it.",
  },
  etcd: {
    name: "the certificate of an etcd member",
    leads: "Clients and the API server stop trusting that member; if this affects all members, nothing can be written.",
    fix: "Renew them one member at a time (kubeadm certs renew etcd-server), and restart each.",
  },
  "etcd-client": {
    name: "the client certificate for etcd (etcd.tls.cert)",
    leads: "etcd refuses clients that present it: etcd drills can neither watch nor undo.",
    fix: "Renew it.",
  },
};

export function certificatesThatExpire({ snapshot: { certificates = [], seenAt } }: Seen): Finding[] {
  const seenMs = Date.parse(seenAt);
  const leftOf = ({ until }: Certificate): number => Date.parse(until) - seenMs;
  return [
    ...Map.groupBy(
      certificates.filter((one) => leftOf(one) < soonMs),
      ({ of }) => of,
    ),
  ].map(([of, some]) => {
    const ending = some.toSorted((a, b) => leftOf(a) - leftOf(b));
    const leftMs = leftOf(ending[0]!);
    const days = Math.floor(leftMs / dayMs);
    const { name, leads, fix } = kinds[of];
    return {
      id: `certificate-expires ${of}`,
      severity: severityOf(ending[0]!, leftMs),
      part: "certificates",
      says: `${name} ${leftMs < 0 ? "has expired" : days === 0 ? "expires within a day" : `expires in ${days} ${days === 1 ? "day" : "days"}`}`,
      evidence: ending.map(({ at, until }) => ({
        object: `${of === "api-server" ? "API server" : of === "kubeconfig" ? "client of" : "etcd at"} ${at}`,
        field: "certificate notAfter",
        value: until,
      })),
      leads,
      fix,
      // The drill sets the clock to after they expire.
      ...(of === "etcd" && leftMs >= 0 ? { proof: { drill: "etcd-clock-skew", set: { ahead: `${days + 1}d` } } } : {}),
    };
  });
}

/**
 * A short-lived certificate is renewed automatically, so it is only overdue when less than a third of its lifetime is
 * left.
 */
function severityOf({ from, until }: Certificate, leftMs: number): Severity {
  if (leftMs > (Date.parse(until) - Date.parse(from)) / 3) return "low";
  return leftMs < nowMs ? "high" : "medium";
}
