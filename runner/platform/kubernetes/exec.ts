import type { Exec, V1Status } from "@kubernetes/client-node";
import { PassThrough, Writable } from "node:stream";
import { messageOf, type Mask } from "../../core/index.ts";
import { refusal, type KubernetesCall } from "./failure.ts";

/** A command prints little, and a script somewhat more; the rest is discarded. */
const mostOutput = { command: 4_000, script: 1_000_000 };

/** Spoken by Kubernetes 1.30 and later. */
const protocolSince130 = "v5.channel.k8s.io";

/**
 * Runs a command through the library's WebSocket.
 *
 * @throws KubernetesFailure when the server refuses it, or the command could not be started for a reason other than its
 *   image
 */
export async function runInContainer(
  client: Exec,
  {
    namespace,
    pod,
    container,
    command,
    input,
    isLong = input !== undefined,
    call,
    context,
    mask,
  }: ExecTarget & { call: KubernetesCall; context: string; mask: Mask },
  signal: AbortSignal,
): Promise<ExecResult> {
  let output = "";
  const collect = (): Writable =>
    new Writable({
      write(chunk: Buffer, _encoding, done) {
        output = mask.text(output + chunk.toString()).slice(0, isLong ? mostOutput.script : mostOutput.command);
        done();
      },
    });
  const { promise: status, resolve, reject } = Promise.withResolvers<V1Status>();
  status.catch(() => {
    // Reaches the caller below, once the socket is open.
  });
  try {
    const stdin = input === undefined ? null : new PassThrough();
    const socket = await client.exec(
      namespace,
      pod,
      container,
      [...command],
      collect(),
      collect(),
      stdin,
      false,
      resolve,
    );
    stdin?.write(input);
    // Older protocols can't end the input alone: the library would close the socket before the command has answered.
    if (socket.protocol === protocolSince130) stdin?.end();
    const abort = (): void => {
      reject(signal.reason);
      socket.terminate();
    };
    socket.on("close", () => reject(new Error("the connection ended before the command did")));
    if (signal.aborted) abort();
    else signal.addEventListener("abort", abort, { once: true });
    try {
      const ended = await status;
      const result = resultOf(ended, output);
      // The kubelet is unreachable, or the container isn't running. A runtime that can't find the program names it, but
      // so does a kubelet's URL.
      if (result.exitCode === undefined && !ended.message?.replaceAll(/https?:\/\/\S+/g, "").includes(command[0]!)) {
        throw refusal(ended.code ?? 500, mask.text(JSON.stringify(ended)), call, context);
      }
      return result;
    } finally {
      signal.removeEventListener("abort", abort);
      socket.close();
    }
  } catch (error) {
    signal.throwIfAborted();
    throw socketFailure(error, call, context);
  }
}

/** The library passes on its socket's error: the status of a refusal is only in that text. */
export function socketFailure(error: unknown, call: KubernetesCall, context: string): Error {
  const text = messageOf(
    error instanceof Error ? error : new Error(String((error as { message?: unknown })?.message ?? error)),
  );
  const refused = /Unexpected server response: (\d{3})/.exec(text)?.[1];
  if (refused !== undefined) return refusal(Number(refused), "", call, context);
  return error instanceof Error ? error : new Error(text, { cause: (error as { error?: unknown })?.error });
}

function resultOf(status: V1Status, output: string): ExecResult {
  if (status.status === "Success") return { exitCode: 0, output };
  const exitCode = status.details?.causes?.find(({ reason }) => reason === "ExitCode")?.message;
  const said = [output.trim(), status.message ?? ""].filter(Boolean).join(": ");
  return { exitCode: exitCode === undefined ? undefined : Number(exitCode), output: said };
}

export interface ExecTarget {
  readonly namespace: string;
  readonly pod: string;
  readonly container: string;
  readonly command: readonly string[];
  /** Its standard input, which may stay open afterwards. */
  readonly input?: string;
  /** It is read-only, so it isn't reported as a change. */
  readonly isLook?: true;
  /** It may print as much as a script. */
  readonly isLong?: boolean;
}

export interface ExecResult {
  /** Undefined when the runtime could not start the command (its program is not in the image). */
  readonly exitCode: number | undefined;
  /** Standard output, standard error, and what the runtime said. */
  readonly output: string;
}
