import { createMask, ExpectedError, type Mask } from "../../runner/core/index.ts";

/** The one mask of this process: all that it writes goes through it. */
export const mask = createMask();

/** The variables in which the AWS SDK and other tools look for secrets by default. */
const wellKnown = [
  "AWS_SECRET_ACCESS_KEY",
  "AWS_SESSION_TOKEN",
  "AWS_CONTAINER_AUTHORIZATION_TOKEN",
  "ETCDCTL_PASSWORD",
];

/** Masks the well-known variables that hold secrets, before anybody reads them. */
export function hideVariables(variables: NodeJS.ProcessEnv): void {
  for (const name of wellKnown) {
    try {
      mask.add(variables[name] ?? "", { of: `the variable ${name}` });
    } catch (error) {
      // Nothing uses it yet: the error is reported when something does.
      if (!(error instanceof ExpectedError)) throw error;
    }
  }
}

/**
 * From now on everything written to the stream is masked, whether by a command, a library or a stack trace. Each write
 * is checked on its own, so a secret split across two writes would get through.
 *
 * @returns a function that restores the stream
 */
export function maskStream(stream: Pick<NodeJS.WriteStream, "write">, through: Mask): () => void {
  const write = stream.write.bind(stream) as (chunk: unknown, ...rest: unknown[]) => boolean;
  const masking = (chunk: unknown, ...rest: unknown[]): boolean => {
    if (typeof chunk === "string") return write(through.text(chunk), ...rest);
    const bytes = chunk as Uint8Array;
    const text = Buffer.from(bytes).toString();
    const safe = through.text(text);
    return write(safe === text ? bytes : safe, ...rest);
  };
  stream.write = masking;
  return () => {
    stream.write = write;
  };
}
