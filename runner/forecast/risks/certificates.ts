import { identify, type Finding, type Seen, type Severity } from "../risk.ts";
import type { Part, Snapshot, Validity } from "../snapshot.ts";

interface Certificate extends Validity {
  readonly of: NonNullable<Snapshot["certificates"]>[number]["of"] | "mesh-anchor" | "mesh-issuer" | "webhook";
  /** Where it was seen: `API server 10.0.0.1:6443`. */
  readonly object: string;
  readonly part: Part;
}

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
  "mesh-anchor": {
    name: "the trust anchor of the mesh",
    leads: "Proxies stop trusting each other: requests between meshed pods fail, while the pods still look ready.",
    fix: "Rotate it: add a new anchor to the bundle, restart all meshed pods, replace the issuer, then remove the old anchor.",
  },
  "mesh-issuer": {
    name: "the issuer certificate of the mesh",
    leads: "New meshed pods don't get ready, and running ones can't open connections to each other any more.",
    fix: "Sign a new issuer with the same trust anchor, and let cert-manager or the like renew it.",
  },
  webhook: {
    name: "the CA certificate of an admission webhook",
    leads: "The API server stops trusting the webhook: new pods are refused, or admitted without it.",
    fix: "Renew it, and update the webhook's caBundle.",
  },
};

function certificatesIn({ certificates = [], meshes = [], webhooks = [] }: Snapshot): Certificate[] {
  const seen = (of: Certificate["of"], object: string, part: Part, validity: Validity | undefined): Certificate[] =>
    validity ? [{ ...validity, of, object, part }] : [];
  const all = [
    ...certificates.flatMap(({ of, at, ...validity }) =>
      seen(
        of,
        `${of === "api-server" ? "API server" : of === "kubeconfig" ? "client of" : "etcd at"} ${at}`,
        "certificates",
        validity,
      ),
    ),
    ...meshes.flatMap(({ title, namespace, anchor, issuer }) => {
      const object = namespace === undefined ? title : `${title} in ${namespace}`;
      return [
        ...seen("mesh-anchor", object, "mesh certificates", anchor),
        ...seen("mesh-issuer", object, "mesh certificates", issuer),
      ];
    }),
    ...webhooks.flatMap(({ configuration, authority }) => seen("webhook", configuration, "webhooks", authority)),
  ];
  return [...new Map(all.map((one) => [JSON.stringify(one), one])).values()];
}

export function certificatesThatExpire({ snapshot }: Seen): Finding[] {
  const seenMs = Date.parse(snapshot.seenAt);
  const leftOf = ({ until }: Certificate): number => Date.parse(until) - seenMs;
  const expiring = certificatesIn(snapshot).filter((one) => leftOf(one) < soonMs);
  return [...Map.groupBy(expiring, ({ of }) => of)].map(([of, some]) => {
    const ending = some.toSorted((a, b) => leftOf(a) - leftOf(b));
    const leftMs = leftOf(ending[0]!);
    const days = Math.floor(leftMs / dayMs);
    const { name, leads, fix } = kinds[of];
    return {
      ...identify("certificate-expires", of),
      severity: severityOf(ending[0]!, leftMs),
      part: ending[0]!.part,
      says: `${name} ${leftMs < 0 ? "has expired" : days === 0 ? "expires within a day" : `expires in ${days} ${days === 1 ? "day" : "days"}`}`,
      evidence: ending.map(({ object, until }) => ({ object, field: "certificate notAfter", value: until })),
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
