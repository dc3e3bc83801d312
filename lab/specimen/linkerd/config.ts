import { messageOf } from "../../errors.ts";
import { configMaps, pods, startInformer, type Client } from "../../kubernetes/client/index.ts";
import type { ConfigMap, Pod } from "../../kubernetes/objects.ts";

/** The ConfigMap that the proxies read their behaviour from; its values are `true` or `false`. */
export const configName = "linkerd-config";

export const configKeys = {
  noRetries: "no-retries",
  /** It doesn't start while a service has no endpoints: the bug of October 2017. */
  crashOnEmptyEndpoints: "crash-on-empty-endpoints",
  /** It asks the name server before each request, and caches nothing. */
  needsDns: "needs-dns",
  /** A delayed request holds up all those behind it. */
  oneLine: "one-line",
} as const;

export interface Config {
  isOn(key: (typeof configKeys)[keyof typeof configKeys]): boolean;
  close(): void;
}

/**
 * Follows the ConfigMap of this namespace. Resolves when it has been read; one that isn't there has all switches off.
 */
export async function followConfig(client: Client, namespace: string, log: (line: string) => void): Promise<Config> {
  const informer = startInformer<ConfigMap>(client, configMaps, {
    namespace,
    fieldSelector: `metadata.name=${configName}`,
    log,
  });
  await informer.synced;
  return {
    isOn: (key) => informer.store.get(`${namespace}/${configName}`)?.data?.[key] === "true",
    close: informer.close,
  };
}

/**
 * Annotations on the proxy's own pod that make it delay requests, as over a slow link;
 * linkerd 1.x has no such thing. It reports what it does in the third one.
 */
export const delayAnnotations = {
  takes: "firedrill.dev/takes-delay",
  delay: "firedrill.dev/delay",
  inForce: "firedrill.dev/delay-in-force",
} as const;

interface Delays {
  forRequest(service: string): number;
  close(): void;
}

export const noDelays: Delays = { forRequest: () => 0, close: () => {} };

interface Asked {
  readonly ms: number;
  readonly services: readonly string[];
  readonly percent: number;
}

const nothing: Asked = { ms: 0, services: [], percent: 0 };
const tellAgainMs = 1_000;

/** Follows the annotations of the pod that it runs in, and answers there. */
export function followDelays(client: Client, namespace: string, name: string, log: (line: string) => void): Delays {
  let asked = nothing;
  let closed = false;
  const informer = startInformer<Pod>(client, pods, { namespace, fieldSelector: `metadata.name=${name}`, log });
  const answer = async (own: Pod): Promise<void> => {
    const annotations = own.metadata.annotations ?? {};
    const text = annotations[delayAnnotations.delay];
    const read = text === undefined ? nothing : readDelay(text);
    if (!read) return log(`can't parse the requested delay: ${text}`);
    asked = read;
    if (annotations[delayAnnotations.inForce] === text) return;
    await client.patch(pods, { namespace, name }, "merge", {
      metadata: { uid: own.metadata.uid, annotations: { [delayAnnotations.inForce]: text ?? null } },
    });
    log(text === undefined ? "no longer delaying requests" : `delaying requests: ${text}`);
  };
  const look = (): void => {
    const own = informer.store.get(`${namespace}/${name}`);
    if (!own) return;
    answer(own).catch((error: unknown) => {
      log(`could not report its delay: ${messageOf(error)}`);
      setTimeout(() => void (closed || look()), tellAgainMs).unref();
    });
  };
  informer.on({ added: look, changed: look });
  return {
    forRequest: (service) =>
      asked.ms > 0 &&
      (asked.services.length === 0 || asked.services.includes(service)) &&
      Math.random() * 100 < asked.percent
        ? asked.ms
        : 0,
    close() {
      closed = true;
      informer.close();
    },
  };
}

function readDelay(text: string): Asked | undefined {
  try {
    const { ms, services, percent } = JSON.parse(text) as Partial<Asked>;
    if (typeof ms !== "number" || typeof percent !== "number" || !(services instanceof Array)) return undefined;
    return { ms, percent, services: services.map(String) };
  } catch (error) {
    if (error instanceof SyntaxError) return undefined;
    throw error;
  }
}
