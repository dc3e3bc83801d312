/** Starts observers in pods and on machines, reaches them, and removes them. */
export type { LeftObservers, ObserverLine } from "./way.ts";
