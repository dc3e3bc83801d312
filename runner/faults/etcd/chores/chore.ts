// What the chores that run the user's own commands have in common.
import { z } from "zod";
import type { FaultSpec } from "../../../../scenarios/schema.ts";
import { positiveDuration } from "../../../../scenarios/values.ts";
import { advice, count, ExpectedError, messageOf, type Target } from "../../../core/index.ts";
import { commandNamed, type Environment, type EtcdUse } from "../../../environment/index.ts";
import {
  inventoryRules,
  type FaultDefinition,
  type FaultContext,
  type FaultState,
  type InjectContext,
  type PrepareContext,
  type SavesState,
} from "../../../kinds/index.ts";
import { NeedsHuman, ownershipTagsFor, readLeft, tagsRecord } from "../../../undoing/index.ts";
import {
  commandObjections,
  runCommand,
  destinationShape,
  withDestination,
  textOf,
  type Given,
} from "../../custom/running/commands.ts";
import { changeKey } from "../../machines/changes/change.ts";
import { etcdctl } from "../../../platform/index.ts";
import { hasHealthyVoters, readCluster, type ClusterState, type MemberState } from "./cluster-state.ts";
import { unhealthyVoters } from "./targets.ts";

/** Stored in the marker of the command. The cluster is described as it was before. */
const left = z.strictObject({
  command: z.string(),
  timeoutMs: z.number(),
  settleMs: z.number(),
  clusterId: z.string(),
  memberIds: z.array(z.string()),
  voters: z.int(),
  /** Only harmless work has begun, such as a snapshot. */
  isPreparing: z.literal(true).optional(),
});
const choreRecord = left.extend({ marks: tagsRecord });
export type ChoreRecord = z.output<typeof choreRecord>;

export const choreSchema = z.strictObject({
  run: z
    .string()
    .min(1)
    .optional()
    .describe(
      "The command's name under `commands` in the environment file. You can leave it out if only one command has the `use` that this fault needs",
    ),
  settleTimeout: positiveDuration
    .default(60_000)
    .describe(
      "How long etcd may take to show the result, once the command has exited. The undo may take this long, plus the command's `timeout`, plus 30s",
    ),
});

const pollEveryMs = 200;
const graceMs = 30_000;

/** @throws ExpectedError unless exactly one command fits */
export function choreCommand(fault: string, use: EtcdUse, name: string | undefined, { commands = {} }: Environment) {
  const fitting = Object.keys(commands).filter((one) => commands[one]!.use === use && one === (name ?? one));
  if (fitting.length === 1) return { name: fitting[0]!, command: commands[fitting[0]!]! };
  const reason =
    fitting.length === 0
      ? `the environment file has no command ${name === undefined ? "" : `${name} `}with use: ${use}; docs/how-to/etcd-chores.md has an example`
      : `commands ${fitting.join(", ")} all have use: ${use}; name one of them in the drill`;
  throw ExpectedError.ofFault(fault, reason);
}

/** Adds what all chores have to the plan. @returns the undo record, and the command for the plan's sentence */
export async function prepareChore(
  spec: FaultSpec & z.output<typeof choreSchema>,
  use: EtcdUse,
  given: Given,
  { world, inventory, plan, refuse }: PrepareContext,
) {
  const { name, command } = choreCommand(spec.id, use, spec.run, world.environment);
  const { clusterId, members } = inventory.etcd!;
  const record: ChoreRecord = {
    marks: {},
    command: name,
    timeoutMs: command.timeout,
    settleMs: spec.settleTimeout,
    clusterId,
    memberIds: members.map(({ id }) => id).sort(),
    voters: members.filter(({ learner }) => !learner).length,
  };
  const waitsMs = command.timeout + spec.settleTimeout + graceMs;
  plan({ waitsMs, objections: [...unhealthyVoters(inventory), ...(await commandObjections(command, given, world))] });
  if (world.environment.watchdog?.job && !command.undo)
    refuse("the watchdog of this environment is a Job in the cluster and cannot reach etcd; remove watchdog.job");
  return { record, command, waitsMs, text: textOf(command.run, given) };
}

/** Records that the chore may have begun. @returns a function that runs one of its commands */
export async function beginChore<State extends ChoreRecord>(
  state: State,
  context: InjectContext & FaultState<unknown> & SavesState<State>,
): Promise<(name: string, given?: Given) => Promise<void>> {
  const { world, run, fault, lastsMs } = context;
  const marker = Object.fromEntries(Object.entries(state).filter(([key]) => key in left.shape));
  const tags = ownershipTagsFor(fault, lastsMs, await withDestination(marker, context), context);
  await context.save({ ...state, marks: { "the membership of etcd": tags } });
  context.allMarked?.();
  (await world.etcd()).followMembers?.(state.memberIds);
  return async (name, given = []) => {
    const command = commandNamed({ kind: "fault", id: fault }, name, world.environment);
    await runCommand(name, command, given, { key: changeKey(run.id, fault), tags }, context);
  };
}

/** The targets count as hit from the start of the work, however long it takes, and even if it fails. */
export function startWork(targets: readonly Target[], { strike, stopping }: InjectContext): Promise<void> {
  stopping?.throwIfAborted();
  return strike(
    targets.map(({ id }) => id),
    async () => {},
  );
}

/** Injects a chore that is a single command, and waits for etcd to show its effect. */
export async function runChore(
  given: Given,
  context: InjectContext & FaultState<ChoreRecord> & SavesState<ChoreRecord>,
  effectIn: (state: ClusterState, record: ChoreRecord) => { readonly active: boolean },
): Promise<void> {
  const { state: record, targets } = context;
  const run = await beginChore(record, context);
  await startWork(targets, context);
  await run(record.command, given);
  await settle(record, context, (state) => effectIn(state, record).active);
}

/** Polls until the condition holds, the time is up or the run is stopped. @returns the last state */
export async function settle(
  { settleMs }: ChoreRecord,
  { world, clock, signal, stopping, awaits }: FaultContext,
  isDone: (state: ClusterState) => boolean | Promise<boolean>,
): Promise<ClusterState> {
  const untilMs = clock.now() + settleMs;
  for (;;) {
    const state = await readCluster(world);
    if ((await isDone(state)) || clock.now() >= untilMs || stopping?.aborted) return state;
    awaits?.(state.says);
    await clock.sleep(pollEveryMs, signal);
  }
}

export function newMembers({ members }: ClusterState, { memberIds }: ChoreRecord): MemberState[] {
  return members.filter(({ id }) => !memberIds.includes(id));
}

/** Waits for as many healthy voters as before. @throws NeedsHuman with the state of the cluster */
export async function requireHealthy(record: ChoreRecord, context: FaultContext): Promise<ClusterState> {
  const isHealthy = (state: ClusterState): boolean =>
    hasHealthyVoters(state, record.voters) && state.members.length <= record.memberIds.length;
  const state = await settle(record, context, isHealthy);
  if (isHealthy(state)) return state;
  throw new NeedsHuman(
    `${record.command} did not leave etcd with its ${count(record.voters, "healthy voter")}; ${state.says}; finish the work by hand, then run ${advice("recover")}`,
  );
}

export type ChoreUndoContext = FaultContext & FaultState<ChoreRecord>;

/** The common members of these kinds. `finish` is their undo, which runs once the command has exited. */
export function chore(finish: (record: ChoreRecord, context: ChoreUndoContext) => Promise<string>) {
  return {
    needs: ["etcd", "commands"],
    permissions: { rbac: inventoryRules, eitherPlatform: true },
    sparesZone: true,
    isUntagged: true,
    traits: { isChore: true },
    isSelfVerifying: true,
    record: choreRecord,
    timeouts: {
      // The injection has already waited for the effect.
      effectMs: 5_000,
      undoMs: (record?: ChoreRecord) => (record?.timeoutMs ?? 60_000) + (record?.settleMs ?? 60_000) + graceMs,
    },
    async undo(_settings, context) {
      const { world, run, fault, state: record, signal, awaits } = context;
      const commands = await world.commands();
      const key = changeKey(run.id, fault);
      awaits?.(`${record.command} is still running`);
      await commands.ended(key, signal);
      awaits?.(undefined);
      (await world.etcd()).followMembers?.(record.memberIds);
      const said = await finish(record, context).catch(async (error: unknown) => {
        if (error instanceof NeedsHuman || signal.aborted) throw error;
        throw new Error(`${messageOf(error)}; ${(await readCluster(world)).says}`, { cause: error });
      });
      await commands.unmark(key);
      return said;
    },
    async checkRecovery(_settings, { world, targets, state: { voters } }) {
      const cluster = await readCluster(world);
      return hasHealthyVoters(cluster, voters) ? [] : targets.map(({ id }) => ({ id, says: cluster.says }));
    },
    fromTags: (resources) => readLeft(resources, "command", left.extend(destinationShape))[0]!.left,
    byHand: (_record, { environment }) => [etcdctl(environment, "member", "list")],
  } satisfies Partial<FaultDefinition<z.ZodObject, ChoreRecord, ChoreRecord>>;
}
