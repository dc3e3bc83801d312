import { images } from "../cluster/index.ts";
import { installLinkerd, isRealLinkerd } from "./linkerd.ts";
import type { Mesh, MeshOptions } from "./mesh.ts";
import type { Kind } from "./programs/model.ts";
import { installStandIn } from "./stand-in.ts";

export { meshedClient, type MeshedClient } from "./client.ts";
export { hasProxy, type Mesh, type MeshOptions, type MeshSettings } from "./mesh.ts";
export { isRealLinkerd, type Kind };

/** Puts namespaces into a mesh: the Linkerd that `FIREDRILL_LINKERD` names, or else a stand-in. */
export function installMesh(kind: Kind, options: MeshOptions): Promise<Mesh> {
  return kind === "linkerd" && isRealLinkerd ? installLinkerd(options) : installStandIn(kind, options);
}

/** An init container that holds an ambient pod back until ztunnel serves it. */
export const waitForZtunnel = {
  name: "wait-for-mesh",
  image: images.busybox,
  command: ["sh", "-c", "until netstat -ltn | grep -q :15008; do sleep 1; done"],
};
