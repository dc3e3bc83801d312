/** One file per probe, named after its kind. `shared/` holds code that several of them use. */
import etcdWrite from "./etcd-write.ts";
import http from "./http.ts";

/** The kinds that an observer's program contains. */
export const observerKinds = { http, "etcd-write": etcdWrite };
