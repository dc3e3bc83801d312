/**
 * Marks AWS resources with ownership tags, and rebuilds an undo record from them. A fault declares each type of resource
 * that it marks with {@link changedResources} or {@link createdResources}, and combines them with {@link taggedRecord}.
 */
import { z } from "zod";
import { byName, shortName, type Group, type UndoRecord, type Volume } from "../core/index.ts";
import type {
  FaultContext,
  FaultState,
  InjectContext,
  PlanContext,
  SavesState,
  TaggedResource,
} from "../kinds/index.ts";
import type { Ec2Client, Ec2Instance, World } from "../platform/index.ts";
import {
  alreadyTagged,
  inTags,
  isTaggedBy,
  noRoomFor,
  ownershipOf,
  ownershipTagsAmong,
  ownershipTagsFor,
  readLeft,
  waitOutStaleTags,
} from "./ownership-tags.ts";

type Tags = Readonly<Record<string, string>>;

export type UndoContext = FaultContext & Pick<FaultState<unknown>, "fault">;
export type MarkingContext<State> = InjectContext & Omit<FaultState<State>, "state"> & Pick<SavesState<State>, "save">;

/**
 * A record's `marks`: the tags that the injection puts on each resource that it changes, by id. They are empty before
 * it starts, and missing from older journals and from a record that was rebuilt from tags.
 */
export const tagsRecord = z.record(z.string(), z.record(z.string(), z.string())).optional();
type Marked = { readonly marks?: z.output<typeof tagsRecord> };

/** The ids of the resources that an injection tags, from its undo record; none if it doesn't list them. */
export function markedIn(record: UndoRecord): string[] {
  return Object.keys(z.object({ marks: tagsRecord }).safeParse(record).data?.marks ?? {});
}

/** How the resources of one type relate to an undo record. */
interface Marking<Stored> {
  readonly type: string;
  claims?(state: Stored): readonly string[];
  /** The keys of the record that at least one resource of this type stands for. @throws as `fromTags` does */
  toRecord(resources: readonly TaggedResource[]): object;
}

/**
 * A fault's `record`, `claims` and `fromTags`.
 *
 * @param defaults the values of the keys that no resource stands for
 */
export function taggedRecord<Schema extends z.ZodObject>(
  record: Schema,
  markings: readonly Marking<z.output<Schema>>[],
  defaults: Partial<z.output<Schema>> = {},
) {
  // The first marking rejects a resource of any other type.
  const markingOf = ({ type }: TaggedResource) => markings.find((one) => one.type === type) ?? markings[0]!;
  return {
    record,
    claims: (state: z.output<Schema>) => markings.flatMap((marking) => marking.claims?.(state) ?? []),
    fromTags(resources: readonly TaggedResource[]) {
      const parts = [...Map.groupBy(resources, markingOf)].map(([marking, some]) => marking.toRecord(some));
      return record.parse(Object.assign({}, defaults, ...parts));
    },
  };
}

/** A type of AWS resource that a fault can tag. `Ref` is what identifies one in an undo record. */
interface ResourceType<Ref, Live extends Ref> {
  readonly type: string;
  idOf(resource: Ref): string;
  refOf(id: string): Ref;
  /** What an objection calls it. */
  nameOf(resource: Ref): string;
  client(world: World): Promise<Pick<Ec2Client, "tag" | "untag">>;
  read(world: World, ids: readonly string[], signal?: AbortSignal): Promise<readonly Live[]>;
  /** AWS goes on listing it, but it can't be untagged. */
  isGone?(resource: Live): boolean;
}

const instance: ResourceType<{ readonly id: string; readonly name: string }, Ec2Instance> = {
  type: "instance",
  idOf: ({ id }) => id,
  refOf: (id) => ({ id, name: id }),
  nameOf: ({ name }) => shortName(name),
  client: (world) => world.ec2(),
  read: async (world, ids, signal) => (await world.ec2()).instances({ ids, signal }),
  isGone: ({ state }) => state === "shutting-down" || state === "terminated",
};

const volume: ResourceType<{ readonly id: string }, Volume> = {
  type: "volume",
  idOf: ({ id }) => id,
  refOf: (id) => ({ id }),
  nameOf: ({ id }) => `volume ${id}`,
  client: (world) => world.ec2(),
  read: async (world, ids, signal) => (await world.ec2()).volumes({ ids, signal }),
};

const group: ResourceType<{ readonly name: string }, Omit<Group, "roles">> = {
  type: "auto-scaling-group",
  idOf: ({ name }) => name,
  refOf: (name) => ({ name }),
  nameOf: ({ name }) => `group ${shortName(name)}`,
  client: (world) => world.autoScaling(),
  read: async (world, names, signal) => (await (await world.autoScaling()).groups({ names, signal })).toSorted(byName),
};

export const taggable = { instance, volume, group };

interface Changed<Ref, Live extends Ref, Key, Left extends z.ZodObject> {
  readonly resource: ResourceType<Ref, Live>;
  /** The key of the record that lists the resources. */
  readonly list: Key;
  /** The keys of an entry of that list that are stored in the resource's tags. */
  readonly left?: Left;
  /** The keys of the record itself that are stored in the tags of every resource. */
  readonly shared?: z.ZodObject;
  /** Only these entries are tagged and claimed; by default all are. */
  isChanged?(entry: Ref & z.output<Left>): boolean;
}

const noKeys = z.strictObject({});

/** Resources that exist already. They are tagged before they are changed, and untagged once they are restored. */
export function changedResources<
  Ref extends object,
  Live extends Ref & { readonly tags?: Tags | undefined },
  Key extends string,
  Left extends z.ZodObject = z.ZodObject<Record<never, never>, z.core.$loose>,
>({ resource, list, left, shared = noKeys, isChanged = () => true }: Changed<Ref, Live, Key, Left>) {
  type Listing = Marked & { readonly [key in Key]?: readonly (Ref & z.output<Left>)[] | undefined };
  const { type, idOf, nameOf } = resource;
  const stored = z.strictObject({ ...shared.shape, ...left?.shape });
  const entriesOf = (state: Listing) => (state[list] ?? []).filter(isChanged);
  return {
    type,
    claims: (state: Listing) => entriesOf(state).map(idOf),

    toRecord(resources: readonly TaggedResource[]) {
      const found = readLeft(resources, type, stored);
      const entries = found.map((one) => ({ ...resource.refOf(one.id), ...pick(left ?? noKeys, one.left) }));
      return { ...pick(shared, found[0]!.left), [list]: entries };
    },

    /**
     * Reads the resources for a plan, with an objection to each that a run has marked.
     *
     * @param alsoObject finds other objections that may come from stale data
     */
    inspect: (
      ids: readonly string[],
      context: PlanContext,
      alsoObject?: (live: readonly Live[]) => Promise<string[]>,
    ) =>
      waitOutStaleTags(context, async () => {
        const live = await resource.read(context.world, ids);
        const marked = live.flatMap((one) => alreadyTagged(nameOf(one), one.tags) ?? []);
        return { live, marked: [...marked, ...((await alsoObject?.(live)) ?? [])] };
      }),

    /** An objection if a resource has no room for the tags that store these values. */
    noRoom: (live: Ref & Pick<Live, "tags">, values: object, { world }: Pick<PlanContext, "world">) =>
      noRoomFor(nameOf(live), live.tags, pick(stored, values), world.environment.name),

    /** Saves the tags in the record, then writes them, equal tags together. @returns the saved state */
    async mark<State extends Listing>(state: State, context: MarkingContext<State>): Promise<State> {
      const client = await resource.client(context.world);
      const entries = entriesOf(state).map((entry) => ({
        id: idOf(entry),
        values: pick(stored, { ...state, ...entry }),
      }));
      const calls = [...Map.groupBy(entries, ({ values }) => JSON.stringify(values)).values()].map((alike) => ({
        ids: alike.map(({ id }) => id),
        tags: tagsFor(alike[0]!.values, context),
      }));
      const marks = Object.fromEntries(calls.flatMap(({ ids, tags }) => ids.map((id) => [id, tags])));
      const marked = { ...state, marks: { ...state.marks, ...marks } };
      await context.save(marked);
      for (const { ids, tags } of calls) await client.tag(ids, tags, context.signal);
      return marked;
    },

    /** Removes the tags that the record has, whether or not AWS shows them yet, and otherwise those that it shows. */
    async unmark(refs: readonly Ref[], { marks }: Marked, context: UndoContext): Promise<void> {
      if (refs.length === 0) return;
      const { world, signal } = context;
      const ours = (await resource.read(world, refs.map(idOf), signal))
        .filter(
          (one) => !resource.isGone?.(one) && !taggedByAnother(nameOf(one), one.tags, marks?.[idOf(one)], context),
        )
        .map((one) => ({ id: idOf(one), tags: marks?.[idOf(one)] ?? ownershipTagsAmong(one.tags) }))
        .filter(({ tags }) => Object.keys(tags).length > 0);
      const client = await resource.client(world);
      for (const alike of Map.groupBy(ours, ({ tags }) => JSON.stringify(tags)).values()) {
        const ids = alike.map(({ id }) => id);
        await client.untag(ids, alike[0]!.tags, signal);
      }
    },
  };
}

/**
 * Resources whose tags store keys of the record itself. The lists on several of them are joined.
 *
 * @param idsKey the key of the record that lists their ids
 */
export function storedOn(type: string, left: z.ZodType<object>, idsKey?: string): Marking<unknown> {
  return {
    type,
    toRecord(resources) {
      const record: Record<string, unknown> = idsKey ? { [idsKey]: resources.map(({ id }) => id) } : {};
      for (const [key, value] of readLeft(resources, type, left).flatMap((one) => Object.entries(one.left))) {
        const known = record[key];
        record[key] = Array.isArray(known) ? distinct(known.concat(value)) : (known ?? value);
      }
      return record;
    },
  };
}

interface Created<Left extends z.ZodObject> {
  readonly type: string;
  /** What an objection calls it: `security group`. */
  readonly noun: string;
  /** The keys of the record that are stored in its tags. */
  readonly left: Left;
  /** The ids of what the fault attaches it to. */
  claims?(state: z.output<Left>): readonly string[];
}

/** Resources that the fault creates with their tags, before it attaches anything to them. The record's `own` lists them. */
export function createdResources<Left extends z.ZodObject>({ type, noun, left, claims }: Created<Left>) {
  return {
    ...storedOn(type, left, "own"),
    claims: (state: z.output<Left>) => claims?.(state) ?? [],
    /** An objection if these values don't fit into the tags of one resource. */
    noRoom: (values: z.output<Left>, { world }: Pick<PlanContext, "world">) =>
      noRoomFor(`our ${noun}`, undefined, pick(left, values), world.environment.name),
    tagsFor: (values: z.output<Left>, context: Omit<MarkingContext<unknown>, "save">) =>
      tagsFor(pick(left, values), context),
  };
}

/** A record's `own`: the ids of what the injection has created so far. Older journals don't have it. */
export const ownRecord = z.array(z.string()).optional();

/**
 * The reason to leave a resource alone if another run has tagged it since; otherwise undefined.
 *
 * @param own the ownership tags that the injection set, if the journal has them: any older tags are stale reads
 */
export function taggedByAnother(
  name: string,
  tags: Tags | undefined,
  own: Tags | undefined,
  context: UndoContext,
): string | undefined {
  const mark = ownershipOf(tags ?? {});
  if (mark === undefined || isTaggedBy(tags, context.fault, context)) return undefined;
  const ownSince = ownershipOf(own ?? {})?.note?.since;
  if (ownSince !== undefined && mark.note && mark.note.since < ownSince) return undefined;
  return `${name} carries the tags of run ${mark.run}: left as it is`;
}

function tagsFor(values: object, context: Omit<MarkingContext<unknown>, "save">): Tags {
  return inTags(ownershipTagsFor(context.fault, context.lastsMs, values, context));
}

/** The values that a schema has keys for, in its order. */
function pick({ shape }: z.ZodObject, values: object): object {
  const given = new Map(Object.entries(values));
  return Object.fromEntries(Object.keys(shape).flatMap((key) => (given.has(key) ? [[key, given.get(key)]] : [])));
}

function distinct(values: readonly unknown[]): unknown[] {
  return [...new Map(values.map((value) => [JSON.stringify(value), value])).values()];
}
