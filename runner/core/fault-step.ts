/** One step of a rolling fault, which hits its targets one at a time. */
export interface FaultStep {
  /** The id of the rolling fault in the drill. */
  readonly fault: string;
  /** The name of the target that this step hits. */
  readonly target: string;
}

/** Identifies a fault of a drill, or one step of it. */
export interface FaultRef {
  /** Unique within a run. Users, ownership tags, journals and `report.json` know a step only by this id. */
  readonly id: string;
  readonly step?: FaultStep;
}

/** The id of the drill's fault that a fault or a step belongs to. */
export function idInDrill({ id, step }: FaultRef): string {
  return step?.fault ?? id;
}

export function formatStepId({ fault, target }: FaultStep): string {
  return `${fault}/${target}`;
}

/** Decodes an id that was read from a file. A fault's own id has no slash, but the name of a target may have one. */
export function parseFaultId(id: string): FaultRef {
  const slash = id.indexOf("/");
  return slash < 0 ? { id } : { id, step: { fault: id.slice(0, slash), target: id.slice(slash + 1) } };
}
