import { labProgram, paths } from "../mounts.ts";

const program = [paths.node, "--max-semi-space-size=1", labProgram("aws/load-balancing/node/main")];

export const balancerSocket = `${paths.tools}/balancers`;

/** The program of the nodes, as a command that loads it and does nothing. */
export const balancerPrograms: readonly string[][] = [[...program, "--check"]];

export const balancerUserData = (id: string): string => `#!/bin/sh
# The node ${id} of a load balancer
export NODE_NO_WARNINGS=1 NODE_COMPILE_CACHE=${paths.cache}
while :; do
  ${program.join(" ")} ${id} ${balancerSocket}
  sleep 1
done
`;
