import type { PeerCertificate, TLSSocket } from "node:tls";

/** A certificate as seen on a connection. */
export interface SeenCertificate {
  /** Whose it is: a server's, or our client certificate. */
  readonly of: "api-server" | "kubeconfig" | "etcd" | "etcd-client";
  /** The server of that connection: `10.0.0.1:6443`. */
  readonly at: string;
  /** Its validity period, UTC. */
  readonly from: string;
  readonly until: string;
}

type Side = SeenCertificate["of"];

/**
 * The certificates of both sides of a connection, once the handshake is done.
 *
 * @param sides what to call the server's certificate and ours; undefined if nobody has to renew ours
 */
export function seenOn(
  socket: TLSSocket,
  at: string,
  [theirs, ours]: readonly [Side, Side | undefined],
): SeenCertificate[] {
  const own = ours && socket.getCertificate();
  return [...told(socket.getPeerCertificate(), theirs, at), ...(own ? told(own, ours, at) : [])];
}

/** A side without a certificate is reported as an empty object. */
function told(certificate: PeerCertificate | object, of: Side, at: string): SeenCertificate[] {
  if (!("valid_to" in certificate)) return [];
  const { valid_from: from, valid_to: until } = certificate;
  return [{ of, at, from: new Date(from).toISOString(), until: new Date(until).toISOString() }];
}
