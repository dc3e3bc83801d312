/** One step of a fault that is injected several times: a target of a rolling fault, or a repeat. */
export interface FaultStep {
  /** The id of that fault in the drill. */
  readonly fault: string;
  /** The name of the target for a rolling fault, and the number of the repeat otherwise. */
  readonly label: string;
}

/** Identifies a fault of a drill, or one step of it. */
export interface FaultRef {
  /** Unique within a run. Users, ownership tags, journals and `report.json` know a step only by this id. */
  readonly id: string;
  readonly step?: FaultStep;
}

/** A fault as a drill or a plan lists it. */
interface Listed {
  readonly id: string;
  readonly rolling?: true | undefined;
  readonly repeat?: unknown;
}

/** The id of the drill's fault that a fault or a step belongs to. */
export function idInDrill({ id, step }: FaultRef): string {
  return step?.fault ?? id;
}

/** Whether it is injected in steps. Each of those waits for the platform, so they have no planned times. */
export function hasSteps({ rolling, repeat }: Omit<Listed, "id">): boolean {
  return rolling === true || repeat !== undefined;
}

/**
 * The entry of a drill or a plan whose duration and settings a fault has: its own, or that of the fault which it
 * repeats. A step of a rolling fault has none, as it is only a part of that fault.
 */
export function entryOf<T extends Listed>(ref: FaultRef, entries: readonly T[] = []): T | undefined {
  return entries.find(({ id, repeat }) => id === (repeat === undefined ? ref.id : idInDrill(ref)));
}

/** Whether this is a step of a fault that repeats, according to a drill or its plan. */
export function isRepeat(ref: FaultRef, { faults }: { readonly faults: readonly Listed[] }): boolean {
  return ref.step !== undefined && entryOf(ref, faults)?.repeat !== undefined;
}

/** @param number counts from 1 */
export function repeatStep(fault: string, number: number): FaultStep {
  return { fault, label: String(number) };
}

export function formatStepId({ fault, label }: FaultStep): string {
  return `${fault}/${label}`;
}

/** Decodes an id that was read from a file. A fault's own id has no slash, but the name of a target may have one. */
export function parseFaultId(id: string): FaultRef {
  const slash = id.indexOf("/");
  return slash < 0 ? { id } : { id, step: { fault: id.slice(0, slash), label: id.slice(slash + 1) } };
}
