import { etcdCertificates, type SeenCertificate, type World } from "../../platform/index.ts";
import type { Clock } from "../../core/index.ts";
import type { Attempt } from "./cluster.ts";

/** Reads the certificates of the API server, the kubeconfig and etcd, over separate connections. */
export async function readCertificates(
  world: World,
  clock: Clock,
  attempt: Attempt,
  signal: AbortSignal | undefined,
): Promise<SeenCertificate[]> {
  const { etcd, kubernetes } = world.environment;
  const seen = await Promise.all([
    kubernetes
      ? attempt("certificates", async () => (await world.kubernetes()).connection.certificates({ signal }), [])
      : [],
    etcd
      ? attempt("certificates", async () => etcdCertificates(etcd, { dns: await world.dns(), clock }, signal), [])
      : [],
  ]);
  return seen.flat();
}
