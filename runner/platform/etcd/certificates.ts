import { certificateIn, seenOn, type SeenCertificate, type WrittenCredential } from "../tls.ts";
import { readTls } from "./connection.ts";
import { connect } from "node:tls";
import { ExpectedError, messageOf, withDeadline, type Clock } from "../../core/index.ts";
import type { Environment } from "../../environment/index.ts";
import { hostOf, nameOf, portOf, type DnsClient } from "../network.ts";
import type { TlsFiles } from "./session.ts";

const deadlineMs = 3_000;

/**
 * The certificates of etcd's members, and our client certificate. None without TLS. A silent member is skipped: its
 * status shows that it is down.
 *
 * @throws ExpectedError when none of them presents one
 */
export async function etcdCertificates(
  etcd: NonNullable<Environment["etcd"]>,
  { dns, clock }: { readonly dns: DnsClient; readonly clock: Clock },
  signal?: AbortSignal,
): Promise<SeenCertificate[]> {
  const endpoints = etcd.endpoints.map((text) => new URL(text)).filter(({ protocol }) => protocol === "https:");
  if (endpoints.length === 0) return [];
  const tls = await readTls(etcd);
  const answers = await Promise.allSettled(
    endpoints.map((endpoint) =>
      withDeadline(
        clock,
        deadlineMs,
        "etcd",
        (late) => shownAt(endpoint, { servername: nameOf(endpoint), tls, dns, late }),
        signal,
      ),
    ),
  );
  signal?.throwIfAborted();
  const seen = answers.flatMap((answer) => (answer.status === "fulfilled" ? answer.value : []));
  const failed = answers.find((answer) => answer.status === "rejected");
  if (seen.length === 0 && failed)
    throw new ExpectedError(`no etcd member presented a certificate: ${messageOf(failed.reason)}`, undefined, {
      cause: failed.reason,
    });
  const ours = seen.find(({ of }) => of === "etcd-client");
  return [...seen.filter(({ of }) => of === "etcd"), ...(ours ? [ours] : [])];
}

/** Doesn't verify it, since an expired certificate must be seen too; nothing is sent. */
async function shownAt(
  endpoint: URL,
  {
    servername,
    tls,
    dns,
    late,
  }: {
    readonly servername: string | undefined;
    readonly tls: TlsFiles | undefined;
    readonly dns: DnsClient;
    readonly late: AbortSignal;
  },
): Promise<SeenCertificate[]> {
  const [address] = await dns.addresses(hostOf(endpoint), late);
  if (address === undefined) throw new ExpectedError(`${endpoint.hostname} has no address`);
  const { promise, resolve, reject } = Promise.withResolvers<SeenCertificate[]>();
  const socket = connect({
    host: address,
    port: portOf(endpoint),
    ...(servername === undefined ? {} : { servername }),
    ALPNProtocols: ["h2"],
    ca: tls?.ca,
    cert: tls?.cert,
    key: tls?.key,
    rejectUnauthorized: false,
  });
  const abort = (): void => void socket.destroy(new Error("no answer"));
  late.addEventListener("abort", abort, { once: true });
  socket
    .once("secureConnect", () => resolve(seenOn(socket, endpoint.host, ["etcd", "etcd-client"])))
    .on("error", reject);
  try {
    return await promise;
  } finally {
    late.removeEventListener("abort", abort);
    socket.destroy();
  }
}

/** The client certificate for etcd; undefined where there is none. */
export async function etcdCredential({
  tls,
}: NonNullable<Environment["etcd"]>): Promise<WrittenCredential | undefined> {
  return tls?.cert === undefined
    ? undefined
    : certificateIn(tls.cert, `the client certificate for etcd in ${tls.cert}`);
}
