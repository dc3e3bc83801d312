// The hosts' network has no link to this machine's, so every platform can have the same addresses.

export const members = ["m1", "m2", "m3"] as const;
export type Member = (typeof members)[number];
/** `app` runs HAProxy and the payments API. firedrill runs on the `laptop`. */
export type Host = Member | "app" | "laptop";

export const addresses: Readonly<Record<Host, string>> = {
  laptop: "10.89.0.1",
  m1: "10.89.0.11",
  m2: "10.89.0.12",
  m3: "10.89.0.13",
  app: "10.89.0.20",
};

export const etcdEndpoints = members.map((name) => `https://${addresses[name]}:2379`);
/** Serves /health and /metrics over plain HTTP. */
export const etcdMetricsAddress = (name: Member): string => `${addresses[name]}:2381`;
/** On each member, with kubeadm's file names. */
export const etcdPki = "/var/config/pki";

/** The files that a client of etcd needs. The laptop reads those of m1. */
export function etcdTls(host: Host = "laptop"): { ca: string; cert: string; key: string } {
  const folder = host === "laptop" ? "/run/disks/m1/config/pki" : etcdPki;
  return { ca: `${folder}/ca.crt`, cert: `${folder}/healthcheck-client.crt`, key: `${folder}/healthcheck-client.key` };
}

export function etcdctlVariables(host: Host = "laptop"): Record<string, string> {
  const { ca, cert, key } = etcdTls(host);
  return { ETCDCTL_API: "3", ETCDCTL_CACERT: ca, ETCDCTL_CERT: cert, ETCDCTL_KEY: key };
}

/** HAProxy, which leads to whoever says that it is the primary. */
export const postgresUrl = `postgres://bank@${addresses.app}:5432/bank`;
export const postgresPassword = "not-a-real-secret";

export const paymentsUrl = `http://${addresses.app}:8080/payments`;
/** The same API, except that it ignores idempotency keys. */
export const carelessPaymentsUrl = `http://${addresses.app}:8081/payments`;
