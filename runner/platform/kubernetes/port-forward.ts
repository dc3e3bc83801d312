import type { PortForward } from "@kubernetes/client-node";
import { duplexPair, PassThrough } from "node:stream";
import { getText } from "../get-text.ts";

export interface PodUrl {
  readonly namespace: string;
  readonly name: string;
  readonly port: number;
  readonly path: string;
}

/** The body of a GET to a pod's loopback address. @throws unless its status is 200 */
export async function getForwarded(
  client: PortForward,
  { namespace, name, port, path }: PodUrl,
  signal: AbortSignal,
): Promise<string> {
  const [near, far] = duplexPair();
  const errors = new PassThrough().setEncoding("utf8");
  const opened = await client.portForward(namespace, name, [port], far, errors, far);
  const socket = typeof opened === "function" ? opened()! : opened;
  socket.on("close", () => far.end());
  // What arrives after the request has ended has no reader.
  far.on("error", () => socket.terminate());
  try {
    const url = new URL(path, `http://localhost:${port}`);
    const { status, text } = await getText(url, { createConnection: () => near, signal });
    if (status !== 200) throw new Error(`status ${status}`);
    return text;
  } catch (cause) {
    const said = errors.read() as string | null;
    throw said ? new Error(said) : cause;
  } finally {
    socket.terminate();
  }
}
