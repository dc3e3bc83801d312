/** Starts observers in pods and on machines, reaches them, and removes them. */
export { observerLabels, type LeftObservers, type ObserverLine } from "./way.ts";
