import type { connect } from "./clients.ts";

/** The platform that the environment file names, reached through its APIs: a client for each, created on first use. */
export type World = Readonly<ReturnType<typeof connect>> & {
  /** Only a snapshot has it: see `askOnce`. */
  readonly once?: <T>(question: unknown, ask: () => Promise<T>) => Promise<T>;
};
