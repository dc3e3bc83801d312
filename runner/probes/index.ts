/** One file per probe, named after its kind. `shared/` holds code that several of them use. */
import { builtInKind } from "../kinds/index.ts";
import dns from "./dns.ts";
import etcdWrite from "./etcd-write.ts";
import grpc from "./grpc.ts";
import http from "./http.ts";
import tcp from "./tcp.ts";

export { missingContainersSince } from "./shared/kubernetes/missing-containers.ts";

/** The kinds that an observer's program contains. */
export const observerKinds = {
  http,
  "etcd-write": etcdWrite,
  tcp: builtInKind(tcp),
  dns: builtInKind(dns),
  grpc: builtInKind(grpc),
};
