// The opt-in and the limits that every environment needs, for tests that are about something else.

/** No test hits this many of anything. */
export const wideLimits = { instances: 99, nodes: 99, pods: 999, external: 9 };

/** Give these tags to the machines that an environment lists. */
export const optedIn = { drills: "allowed" };

/** Allows drills on the machines that have the tags {@link optedIn}. */
export const openMachines = { optIn: { tags: optedIn }, limits: wideLimits };

/** Allows drills on all pods: the API server puts this label on every namespace. */
export const openNamespaces = { optIn: { labels: { "kubernetes.io/metadata.name": "*" } }, limits: wideLimits };

/** Marks an environment as a lab, which needs neither. It suits made-up faults, whose targets have no tags. */
export const asLab = { enter: { pid: 1, startTime: 1 } };
