/** Where something runs: a Kubernetes node or another machine. It fails as a whole. */
export interface Place {
  readonly kind: "node" | "machine";
  readonly name: string;
  /** Undefined if unknown; `''` if the platform has no zones. */
  readonly zone: string | undefined;
  /** The Auto Scaling Group of its machine. */
  readonly group?: string | undefined;
  /** Its machine's roles in the environment file; absent if unknown. */
  readonly roles?: readonly string[];
}

/** One thing that may fail, with everything in it. */
export interface Thing {
  readonly kind: "zone" | Place["kind"];
  readonly name: string;
}

/** Whether the place is lost when these fail together; undefined if unknown. */
export function isLost(place: Place, things: readonly Thing[]): boolean | undefined {
  let isKnown = true;
  for (const { kind, name } of things) {
    if (kind !== "zone") {
      if (name === place.name) return true;
    } else if (place.zone === undefined) isKnown = false;
    else if (name === place.zone) return true;
  }
  return isKnown ? false : undefined;
}

export function zoneOf({ zone = "" }: Pick<Place, "zone">): Thing[] {
  return zone === "" ? [] : [{ kind: "zone", name: zone }];
}

export function placeAsThing({ kind, name }: Place): Thing {
  return { kind, name };
}
