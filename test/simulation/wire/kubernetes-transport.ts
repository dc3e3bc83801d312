import type { Dispatcher } from "undici";
import type { LoadedKubeconfig } from "../../../runner/platform/kubernetes/config.ts";
import { carry, kubernetesManner, type CallsInput, type Manner } from "../calls.ts";
import { unauthorized } from "./kubernetes-api.ts";
import type { KubernetesAnswer, KubernetesServer } from "./kubernetes-server.ts";

/** What undici's `fetch` passes to a dispatcher. */
interface Sending {
  readonly path: string;
  readonly method: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: AsyncIterable<Uint8Array> | null;
}

/** The dispatcher's callbacks. */
interface Receiver {
  onRequestStart(controller: Controller, context: object): void;
  onResponseStart(controller: Controller, status: number, headers: object, statusText: string): void;
  onResponseData(controller: Controller, chunk: Uint8Array): void;
  onResponseEnd(controller: Controller, trailers: object): void;
  onResponseError(controller: Controller, error: unknown): void;
}

interface Controller {
  aborted: boolean;
  reason: unknown;
  readonly rawHeaders: readonly Buffer[];
  abort(reason: unknown): void;
  pause(): void;
  resume(): void;
}

/** The share of lost answers that arrive truncated. */
const halfShare = 0.5;
/** The weather is per call. A cluster call may be this many requests, none of which its client retries. */
const requestsInCall = 6;
/** The client has its own timeout. */
const manner: Manner = { ...kubernetesManner, deadlineMs: Infinity, expired: unauthorized };

/** A kubeconfig that leads to the in-memory cluster: the client sends its usual requests, without a socket. */
export async function kubeconfigInMemory(
  server: KubernetesServer,
  input: Omit<CallsInput, "manner">,
): Promise<LoadedKubeconfig> {
  const dispatcher = { dispatch: (sending: Sending, receiver: Receiver) => dispatch(server, input, sending, receiver) };
  return {
    cluster: { name: "staging", server: "https://api.example.com", skipTLSVerify: false },
    user: { name: "tester" },
    transport: { dispatcher: () => dispatcher as unknown as Dispatcher, close: async () => {} },
    authenticate: async () => ({ headers: { Authorization: "Bearer a token of the simulation" }, tls: {} }),
    credentials: undefined,
  };
}

function dispatch(
  server: KubernetesServer,
  input: Omit<CallsInput, "manner">,
  sending: Sending,
  receiver: Receiver,
): boolean {
  const ended = new AbortController();
  const controller: Controller = {
    aborted: false,
    reason: null,
    rawHeaders: ["content-type", "application/json"].map((text) => Buffer.from(text)),
    abort(reason) {
      if (controller.aborted) return;
      Object.assign(controller, { aborted: true, reason });
      ended.abort(reason);
      receiver.onResponseError(controller, reason);
    },
    pause() {},
    resume() {},
  };
  receiver.onRequestStart(controller, {});
  answer(server, input, sending, ended.signal, {
    begins: (status) => void (controller.aborted || receiver.onResponseStart(controller, status, {}, "")),
    says: (chunk) => void (controller.aborted || receiver.onResponseData(controller, chunk)),
  }).then(
    () => void (controller.aborted || receiver.onResponseEnd(controller, {})),
    (error: unknown) => void (controller.aborted || receiver.onResponseError(controller, error)),
  );
  return true;
}

interface Hearing {
  begins(status: number): void;
  says(chunk: Uint8Array): void;
}

async function answer(
  server: KubernetesServer,
  input: Omit<CallsInput, "manner">,
  { method, path, headers, body }: Sending,
  signal: AbortSignal,
  hearing: Hearing,
): Promise<void> {
  const { process, rng, weather } = input;
  const chunks: Uint8Array[] = [];
  for await (const chunk of body ?? []) chunks.push(chunk);
  const accept = Object.entries(headers).find(([name]) => name.toLowerCase() === "accept")?.[1] ?? "";
  const request = server.read(method, path, { accept, text: Buffer.concat(chunks).toString() });
  // A frozen process sends nothing.
  await process.hears(Promise.resolve());
  // Watches check themselves constantly; those aren't the drill's calls.
  const counted = request.isCheck ? (): void => {} : input.counted;
  const milder = {
    ...weather,
    throttledShare: weather.throttledShare / requestsInCall,
    lostShare: weather.lostShare / requestsInCall,
    slowShare: weather.slowShare / requestsInCall,
  };
  const { answer: said, isLost } = await carry<KubernetesAnswer>(
    { ...input, manner, counted, weather: milder },
    request,
    (gate) => server.answer(request, gate, signal),
  );
  const isHalf = isLost && rng.next() < halfShare;
  if (isLost && !isHalf) throw Object.assign(new Error("read ECONNRESET"), { code: "ECONNRESET" });
  hearing.begins(said.status);
  if (Symbol.asyncIterator in said.body) {
    for await (const chunk of said.body) hearing.says(await process.hears(Promise.resolve(chunk)));
    return;
  }
  const text = Buffer.from(JSON.stringify(said.body));
  hearing.says(isHalf ? text.subarray(0, text.length / 2) : text);
}
