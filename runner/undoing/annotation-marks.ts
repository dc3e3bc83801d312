/**
 * Marks Kubernetes objects with ownership annotations, and rebuilds an undo record from them. A fault describes its
 * marks once, and the rest follows from that description.
 */
import type { z } from "zod";
import type { Labels } from "../core/index.ts";
import type { FaultContext, FaultState, InjectContext, SavesState, TaggedResource } from "../kinds/index.ts";
import { isConflict, isGone, type KubernetesObject, type ObjectRef } from "../platform/index.ts";
import {
  alreadyAnnotated,
  alreadyHit,
  annotationsFor,
  hitLabel,
  hitLabelValue,
  isOwn,
  noAnnotations,
  retry,
  withoutMarks,
} from "./ownership-annotations.ts";
import { lookUntilFound, type TagContext } from "./ownership-tags.ts";

type Values = Readonly<Record<string, unknown>>;
type Resource = ObjectRef["resource"];
type ResourceOf<Stored> = Resource | ((state: Stored) => Resource);
type WithState<State> = Pick<FaultState<State>, "fault" | "lastsMs" | "state">;

/** An existing object that a fault changes, as its undo record lists it. */
interface Listed {
  readonly namespace?: string;
  readonly name: string;
  readonly uid: string;
}

interface MarksDefinition<Stored, List> {
  /** The fault's undo record. If it has the key `namespace`, that is the namespace of the marked objects. */
  readonly record: z.ZodType<Stored> & Pick<z.ZodObject, "shape">;
  /**
   * What the fault leaves on each object. Each key is either a key of the record, or a key of the object's entry in the
   * record's list. With the key `label`, the object also gets the {@link hitLabel}.
   */
  readonly mark: z.ZodObject;
  /** The existing objects that the fault annotates: the key of the record that lists them, and their type. */
  readonly changes?: { readonly list: List; readonly resource: ResourceOf<Stored> };
  /** The type of the objects that the fault creates. With neither this nor `changes`, any type may carry the marks. */
  readonly creates?: ResourceOf<Stored>;
  /** The values of the keys of the record that no mark has. */
  readonly defaults?: Partial<Stored>;
  /** By the name of a resource: the keys of the record that follow from finding the marks on that type. */
  readonly byType?: Readonly<Record<string, Partial<Stored>>>;
  /** The keys on which all marks must agree, each with the clause of its error: `set conflicting delays`. */
  readonly conflicts?: { readonly [Key in keyof Stored]?: string };
  /** A type whose marks only count if no other object has any, because more people may write it. */
  readonly leastTrusted?: string;
  /** An object's node may have a marker too, which holds the object's whole entry except for its `machine`. */
  readonly alsoOnMachines?: true;
}

/** What a merge patch changes besides the marks. */
interface Changes {
  readonly annotations?: Labels;
  readonly labels?: Readonly<Record<string, string | null>>;
  readonly spec?: object | undefined;
}

interface AnnotateOptions<Entry> extends Changes {
  /** The patch itself is the fault, so each object counts as hit from its call. */
  readonly strikes?: true;
  /** Completes the note about a pod that is gone: `it could be throttled`. Without it, there is no note. */
  readonly goneBefore?: string;
  /** Continues with an annotated object, before the next is annotated. */
  afterEach?(entry: Entry): Promise<void>;
}

/** An object that carries the marks of this run's fault. */
export interface MarkedObject<Live, Entry> {
  readonly ref: ObjectRef & { readonly uid: string };
  readonly object: Live;
  readonly entry: Entry;
}

export function annotationMarks<Stored extends Readonly<Record<List, readonly Listed[]>>, List extends string = never>(
  definition: MarksDefinition<Stored, List>,
) {
  type Entry = Stored[List][number];
  const { record, mark, changes } = definition;
  const isLabelled = "label" in mark.shape;
  const entriesOf = (state: Stored): readonly Entry[] => (changes ? state[changes.list] : []);
  const refOf = (state: Stored, { namespace, name, uid }: Listed) => ({
    resource: resourceFor(changes!.resource, state),
    ...(namespace !== undefined && { namespace }),
    name,
    uid,
  });

  /** The annotations for one of the listed objects or, without an entry, for an object that the fault creates. */
  function annotations(context: TagContext & WithState<Stored>, entry?: Entry): Labels {
    const { fault, lastsMs, state } = context;
    const listed = (entry ? [entry] : entriesOf(state)).map(({ namespace, name, uid }) => ({ namespace, name, uid }));
    const values = { ...state, ...(changes && { [changes.list]: listed }), ...entry };
    return annotationsFor(fault, lastsMs, pickKeys({ ...values, label: hitLabelValue(fault, context) }, mark), context);
  }

  /** Marks an object, and makes these changes in the same patch. To change a list, use {@link ifUnchanged} instead. */
  async function annotate(entry: Entry, context: InjectContext & WithState<Stored>, more: Changes = {}): Promise<void> {
    const { fault, state, signal } = context;
    const client = await context.world.kubernetes();
    const { uid, ...ref } = refOf(state, entry);
    const labels = isLabelled ? { [hitLabel]: hitLabelValue(fault, context) } : more.labels;
    const patch = mergePatch({ uid }, { ...annotations(context, entry), ...more.annotations }, labels, more.spec);
    await retry(context, () => client.merge(ref, patch, { signal }));
  }

  /** The merge patch that removes the marks. `preconditions` has the object's uid, and may have its resource version. */
  function removal(preconditions: object, { labels, spec }: Omit<Changes, "annotations"> = {}): object {
    return mergePatch(preconditions, noAnnotations, isLabelled ? { [hitLabel]: null } : labels, spec);
  }

  return {
    /** The members of the fault's definition that follow from its marks. */
    recovery: {
      record,
      fromTags: (resources: readonly TaggedResource[]): Stored => rebuildRecord(definition, resources),
      ...(changes && { claims: (state: Stored): string[] => entriesOf(state).map(({ uid }) => uid) }),
    },
    annotations,
    annotate,
    removal,

    /** The objection to an object that another run has marked. @param name as a message names it: `pod web-1` */
    objection(name: string, metadata: { readonly annotations?: Labels; readonly labels?: Labels } = {}) {
      return isLabelled ? alreadyHit(name, metadata) : alreadyAnnotated(name, metadata.annotations);
    },

    /**
     * Marks the listed pods one after the other. A pod that is gone is spared and removed from the undo record, so that
     * the undo doesn't report it as missing.
     *
     * @returns the entries of the other pods
     */
    async annotatePods<State extends Stored>(
      context: InjectContext & WithState<State> & Pick<SavesState<State>, "save">,
      { strikes, goneBefore, afterEach, ...more }: AnnotateOptions<State[List][number]> = {},
    ): Promise<State[List][number][]> {
      const listed: readonly State[List][number][] = context.state[changes!.list];
      const marked: State[List][number][] = [];
      for (const entry of listed) {
        const { namespace, name, uid } = entry;
        const patch = (): Promise<void> => annotate(entry, context, more);
        try {
          await (strikes ? context.strike([uid], patch) : patch());
        } catch (error) {
          if (!isGone(error) && !isConflict(error)) throw error;
          context.spareTargets([uid], `${name} is gone`);
          if (goneBefore) context.note(`pod ${name} in ${namespace} disappeared before ${goneBefore}`);
          continue;
        }
        marked.push(entry);
        await afterEach?.(entry);
      }
      if (marked.length < listed.length) await context.save({ ...context.state, [changes!.list]: marked });
      return marked;
    },

    /**
     * Finds the listed objects that carry the marks of this run's fault. If there are none, it keeps looking for a
     * while, since an abandoned request may still take effect. It reports the objects that are gone or that others have
     * restored, and their steps, which are named by their uids, are done.
     *
     * @param isHit whether an object is as the fault left it
     * @throws Error if one is, but somebody has removed its marks
     */
    async findMarked<Live extends KubernetesObject>(
      context: FaultContext & WithState<Stored>,
      isHit?: (object: Live, entry: Entry) => boolean,
    ): Promise<MarkedObject<Live, Entry>[]> {
      const { fault, state, clock, signal } = context;
      const client = await context.world.kubernetes();
      const listed = entriesOf(state).map((entry) => ({ entry, ref: refOf(state, entry) }));
      const isMarked = (object: Live): boolean =>
        isOwn(object, fault, context) || object.metadata?.labels?.[hitLabel] === hitLabelValue(fault, context);
      let existing: MarkedObject<Live, Entry>[] = [];
      const marked = await lookUntilFound(clock, signal, async () => {
        const objects = await Promise.all(listed.map(({ ref }) => client.find<Live>(ref, { signal })));
        existing = objects.flatMap((object, index) =>
          object?.metadata?.uid === listed[index]!.ref.uid ? [{ ...listed[index]!, object }] : [],
        );
        return existing.filter(({ object }) => isMarked(object));
      });
      for (const { ref, entry } of listed) {
        const what = `${ref.resource.name.replace(/s$/, "")} ${ref.name}`;
        const found = existing.find((one) => one.ref === ref);
        if (!found) context.notAsBefore?.(`${what} no longer exists`);
        else if (marked.includes(found)) continue;
        else if (isHit?.(found.object, entry)) throw new Error(withoutMarks(what));
        else context.hadEnded?.(`${what} was already restored`);
        if (!found || isHit) context.progress?.done(ref.uid);
      }
      return marked;
    },

    /**
     * Removes the marks from an object, even if it has changed since it was read.
     *
     * @param changes restore the object in the same patch, which completes its step of the undo
     */
    async remove(
      { ref }: Pick<MarkedObject<unknown, Entry>, "ref">,
      { world, signal, progress }: FaultContext,
      changes?: Omit<Changes, "annotations">,
    ): Promise<void> {
      await (await world.kubernetes()).merge(ref, removal({ uid: ref.uid }, changes), { signal });
      if (changes) progress?.done(ref.uid);
    },
  };
}

/** The preconditions for a patch that fails if the object has changed since it was read. */
export function ifUnchanged({ metadata }: KubernetesObject): object {
  return { uid: metadata?.uid, resourceVersion: metadata?.resourceVersion };
}

function mergePatch(preconditions: object, annotations: object, labels?: object, spec?: object): object {
  return { metadata: { ...preconditions, annotations, ...(labels && { labels }) }, ...(spec && { spec }) };
}

function resourceFor<Stored>(resource: ResourceOf<Stored>, state: Stored): Resource {
  return typeof resource === "function" ? resource(state) : resource;
}

/** The values that a schema has keys for, in the schema's order. */
function pickKeys(values: Values, { shape }: Pick<z.ZodObject, "shape">): Values {
  return Object.fromEntries(
    Object.keys(shape).flatMap((key) => (values[key] === undefined ? [] : [[key, values[key]]])),
  );
}

/** @throws if a mark is invalid, is on a type that the fault doesn't mark, or contradicts another */
function rebuildRecord<Stored, List extends string>(
  definition: MarksDefinition<Stored, List>,
  resources: readonly TaggedResource[],
): Stored {
  const { record, mark, changes, creates, defaults, byType, conflicts = {}, leastTrusted, alsoOnMachines } = definition;
  const machines = resources.filter(({ type }) => alsoOnMachines && type === "machine");
  const marked = resources.filter((resource) => !machines.includes(resource));
  const trusted = marked.filter(({ type }) => type !== leastTrusted);
  const objects = (trusted.length > 0 ? trusted : marked).map((one) => ({ ...one, left: mark.parse(one.left) }));
  const [first] = objects;
  const values = {
    ...defaults,
    ...(first && { ...byType?.[first.type], ...first.left, namespace: first.namespace ?? "" }),
  };

  const types = [creates ?? [], changes?.resource ?? []].flat().map((one) => resourceFor(one, values as Stored).name);
  const stranger = objects.find(({ type }) => types.length > 0 && !types.includes(type));
  if (stranger) throw new Error(`${stranger.type} ${stranger.name} is not what this kind marks (${types[0]})`);
  for (const [key, clause] of Object.entries<string | undefined>(conflicts)) {
    const different = new Set(objects.map(({ left }) => left[key]));
    if (different.size > 1) throw new Error(`one fault ${clause}: ${[...different].join(" and ")}`);
  }
  if (!changes) return record.parse(pickKeys(values, record));

  const entrySchema = (record.shape[changes.list] as z.ZodArray<z.ZodObject>).element;
  const entries = [
    ...objects.flatMap(
      ({ namespace = "", name, id: uid, left }) =>
        (left[changes.list] as Values[] | undefined) ?? pickKeys({ ...left, namespace, name, uid }, entrySchema),
    ),
    // The machine is the one on which the marker was found, whatever the marker says.
    ...machines.map(({ id, name, address, left }) => ({
      ...entrySchema.parse(left),
      machine: { id, name, ...(address !== undefined && { address }) },
    })),
  ] as Values[];
  const unique = new Map(entries.map((entry) => [entry["uid"], entry]));
  return record.parse(pickKeys({ ...values, [changes.list]: [...unique.values()] }, record));
}
