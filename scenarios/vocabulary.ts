import type { z } from "zod";
import { faultBase, probeBase, responseBase } from "./schema.ts";
import { selectSchema, type Select } from "./select.ts";

/** What the drill language has to know of a kind of fault or probe. */
export interface Kind {
  /** The keys that it adds to the common ones. */
  readonly schema: z.ZodObject;
  /** The keys of `select` that it takes. */
  readonly selects: readonly string[];
  /** Marks a response: it breaks nothing, and belongs under `respond`. */
  readonly responds?: true;
  /** Whether a probe records a history, for an SLO `consistent`. */
  readonly records?: true;
  /** Whether it publishes events and reads them back, for the SLOs about those. */
  readonly followsEvents?: true;
  /** One sentence for people who choose one. */
  readonly summary?: string;
}

/** Every kind of fault and probe that a drill may name, handed in by the caller. */
export interface Vocabulary {
  readonly faults: Readonly<Record<string, Kind>>;
  readonly probes: Readonly<Record<string, Kind>>;
}

const made = new WeakMap<Kind, z.ZodObject>();

/** The kinds that belong under `faults`, or under `respond`. */
export function kindsUnder(
  part: "faults" | "respond",
  { faults }: Pick<Vocabulary, "faults">,
): Readonly<Record<string, Kind>> {
  return Object.fromEntries(
    Object.entries(faults).filter(([, { responds = false }]) => responds === (part === "respond")),
  );
}

/** The full schema of a fault or response of this kind. */
export function faultSchema(kind: Kind): z.ZodObject {
  return remember(kind, () =>
    (kind.responds ? responseBase : faultBase).extend({ ...kind.schema.shape, select: selectOf(kind) }),
  );
}

/** The full schema of a probe of this kind. */
export function probeSchema(kind: Kind): z.ZodObject {
  return remember(kind, () => probeBase.extend({ ...kind.schema.shape, select: selectOf(kind) }));
}

/** The kind of this name, if there is one. */
export function kindNamed(kinds: Readonly<Record<string, Kind>>, name: unknown): Kind | undefined {
  return typeof name === "string" && Object.hasOwn(kinds, name) ? kinds[name] : undefined;
}

function selectOf(kind: Kind): z.ZodOptional<z.ZodObject> {
  const taken = Object.fromEntries(kind.selects.map((key) => [key, true])) as Partial<Record<keyof Select, true>>;
  return selectSchema.pick(taken).optional();
}

/** Making a schema takes longer than using it, and a catalogue uses each many times. */
function remember(kind: Kind, make: () => z.ZodObject): z.ZodObject {
  const schema = made.get(kind) ?? make();
  made.set(kind, schema);
  return schema;
}
