import type { Place } from "./failure.ts";
import type { Room } from "./room.ts";

/** The nodes that the API server and its etcd run on. */
export interface ControlPlane {
  /** The working nodes. */
  readonly places: readonly Place[];
  /** The majority. With fewer, nothing is scheduled or replaced. */
  readonly needs: number;
  /** How many there are. */
  readonly wants: number;
}

/** The labels of these nodes. If etcd has its own nodes, those need the majority. */
const roles = [
  "node-role.kubernetes.io/etcd",
  "node-role.kubernetes.io/control-plane",
  "node-role.kubernetes.io/master",
];

/** Undefined if the cluster shows none, as with a managed control plane. */
export function controlPlaneOf({ nodes }: Pick<Room, "nodes">): ControlPlane | undefined {
  const own = roles.map((role) => nodes.filter(({ node }) => role in node.labels)).find((some) => some.length > 0);
  if (!own) return undefined;
  return {
    places: own.filter(({ node }) => node.ready).map(({ place }) => place),
    needs: Math.floor(own.length / 2) + 1,
    wants: own.length,
  };
}
