import type { Environment } from "../../environment/index.ts";

export type { ProgramAccess, ProgramLogin } from "./access.ts";
export { destinationSchema, type ProgramDestination } from "./destination.ts";

/** Fixes the cluster and the AWS account of an environment's programs for all who share its snapshot. */
export async function pinDestination(environment: Environment, variables: NodeJS.ProcessEnv): Promise<void> {
  if (environment.commands ?? environment.plugins)
    await (await import("./access.ts")).recordDestination(environment, variables);
}
