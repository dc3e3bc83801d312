/** Starts observers in pods and on machines, reaches them, and removes them. */
export type { LeftObservers, ObserverLine, ObserverPool } from "./way.ts";
export { noClusterDns } from "./cluster-dns.ts";
export { networkImage, observerImage, scriptPodSpec } from "./image.ts";
export { observerPort, startWithinMs as observersStartWithinMs } from "./way.ts";
export { seal, unseal } from "./sealed.ts";
export { hostFile, type HostRequest, type HostSettings, type HostState, type Opening } from "./session.ts";
export { ownServiceAccount, podAccountIn, podSettings, withResources, type PodAccount } from "./admission.ts";
