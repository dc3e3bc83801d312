import { mask } from "./secrets.ts";

type Stream = Pick<NodeJS.WriteStream, "write">;

/** Each stream's original write function, from before it was guarded. */
const unguarded = new WeakMap<Stream, Stream["write"]>();

/**
 * Text that no CI system takes for a command: `::add-mask::` and `##[error]` of GitHub, `##vso[…]` of Azure,
 * `##teamcity[…]`, the sections of GitLab. One character is escaped as in JSON, so JSON keeps its meaning.
 */
export function forCiLog(text: string): string {
  return text
    .replaceAll(/^([^\S\r\n]*):(?=:[a-z][\w-]*(?:\s|::))/gim, "$1\\u003a")
    .replaceAll(/#(?=#(?:vso|teamcity)?\[)/gi, "\\u0023")
    .replaceAll(/(?<=section_(?:start|end)):(?=\d+:)/g, "\\u003a");
}

/**
 * From now on, all text written to the stream goes through {@link forCiLog}: nearly every line has names or messages
 * from the platform.
 */
export function guardLog(stream: Stream): void {
  const write = stream.write.bind(stream) as (chunk: unknown, ...rest: unknown[]) => boolean;
  unguarded.set(stream, write);
  // Masked first: an escaped secret would not be found. Bytes are the output of the command of `firedrill during`,
  // which is the user's own.
  stream.write = (chunk: unknown, ...rest: unknown[]) =>
    write(typeof chunk === "string" ? forCiLog(mask.text(chunk)) : chunk, ...rest);
}

/** Writes a command that is meant for the CI system. Secrets are still masked. */
export function tellCi(stream: Stream, command: string): void {
  (unguarded.get(stream) ?? stream.write.bind(stream))(command);
}
