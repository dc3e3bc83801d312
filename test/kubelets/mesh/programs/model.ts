/** What the parts of the stand-in mesh tell each other. */
export type Kind = "linkerd" | "istio" | "istio-ambient";

/** Fixed for an installation. Every program gets it in the variable MESH. */
export interface Installation {
  readonly kind: Kind;
  /** The control plane's. */
  readonly namespace: string;
  readonly namespaces: readonly string[];
  readonly revision: string;
  readonly discoveryUrl: string;
  readonly identityUrl: string;
  readonly trustRootSha256: string;
  readonly images: { readonly shell: string; readonly distroless: string };
}

/** Can be changed while the mesh runs. */
export interface Settings {
  /** Where new pods get their proxy. */
  readonly placement: "first" | "last" | "native";
  /** Rejects callers from outside the mesh. */
  readonly strict: boolean;
  /** Tries another endpoint after a failed connection. */
  readonly retries: boolean;
  /** Gives up on an endpoint that takes over a second, and avoids it for 30 s. */
  readonly outlierDetection: boolean;
  /** Without it, a proxy that has lost discovery keeps its endpoints for good. */
  readonly reconnects: boolean;
  /** At 0 or less, running proxies go on, and new ones get no certificate. */
  readonly issuerTtlSeconds: number;
}

export interface Address {
  readonly host: string;
  readonly port: number;
}

/** One port of a Service. */
export interface Destination extends Address {
  readonly namespace: string;
  readonly name: string;
  readonly waypoint: boolean;
  readonly annotations: Readonly<Record<string, string>>;
  readonly endpoints: readonly Address[];
}

export interface Resource<Spec = unknown> {
  readonly metadata: { readonly namespace: string; readonly name: string; readonly creationTimestamp: string };
  readonly spec: Spec;
}

export interface MeshedPod {
  readonly node: string;
  readonly namespace: string;
  readonly labels: Readonly<Record<string, string>>;
  /** By name. */
  readonly ports: Readonly<Record<string, number>>;
  readonly skippedPorts: readonly number[];
}

/** What discovery streams to the proxies, whole, after each change. */
export interface Snapshot {
  readonly settings: Settings;
  readonly destinations: readonly Destination[];
  /** The meshed pods, by address. */
  readonly meshed: Readonly<Record<string, MeshedPod>>;
  readonly servers: readonly Resource[];
  readonly authorizationPolicies: readonly Resource[];
  readonly httpRoutes: readonly Resource[];
  readonly serviceProfiles: readonly Resource[];
  readonly virtualServices: readonly Resource[];
}

export const installation = (): Installation => JSON.parse(process.env["MESH"]!) as Installation;

export const programsVolume = { name: "mesh-programs", configMap: { name: "mesh-programs" } };
export const programsMount = { name: "mesh-programs", mountPath: "/mesh", readOnly: true };
export const commandOf = (program: string, ...rest: string[]): string[] => ["node", `/mesh/${program}.mjs`, ...rest];
