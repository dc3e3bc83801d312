/** From an Ingress or a route of the Gateway API to a Service. */

type Loose<T> = { readonly [Key in keyof T]?: T[Key] | undefined };
type IngressBackend = Loose<{ service: { name: string } & Loose<{ port: Loose<{ number: number; name: string }> }> }>;
type IngressPath = Loose<{ path: string; pathType: string; backend: IngressBackend }>;
type IngressSpec = Loose<{
  rules: Loose<{ host: string; http: { paths: IngressPath[] } }>[];
  defaultBackend: IngressBackend;
}>;

/** Each path that leads to a Service, and then the default backend. */
export function ingressBackends({ rules = [], defaultBackend }: IngressSpec = {}) {
  const paths: (IngressPath & Loose<{ host: string }>)[] = [
    ...rules.flatMap(({ host, http }) => (http?.paths ?? []).map((path) => ({ host, ...path }))),
    { backend: defaultBackend },
  ];
  return paths.flatMap(({ host, path = "/", pathType = "Prefix", backend: { service } = {} }) =>
    service ? [{ host, path, pathType, name: service.name, port: service.port?.number ?? service.port?.name }] : [],
  );
}

/** Those of a rule's `backendRefs` that are Services and get traffic. */
export function serviceBackends<T extends Loose<{ kind: string; weight: number }>>(refs: readonly T[]): T[] {
  return refs.filter(({ kind = "Service", weight }) => kind === "Service" && weight !== 0);
}

/** A route names a Service's port by its number or its name. */
export function routeReachesPort(
  asked: number | string | undefined,
  { port, name }: { readonly port: number; readonly name?: string | undefined },
): boolean {
  return asked !== undefined && (asked === port || asked === name);
}
