import { z } from "zod";
import { basename } from "node:path";
import type { FaultSpec } from "../../../../scenarios/schema.ts";
import { ExpectedError, messageOf, shortName, type Inventory, type Target } from "../../../core/index.ts";
import {
  commandFor,
  commandNamed,
  compareStamps,
  displacedScript,
  replacedInputs,
  snapshotOf,
  stampSharedInputs,
  takesTargets,
  type CommandSettings,
  type Environment,
} from "../../../environment/index.ts";
import {
  defineFault,
  inventoryRules,
  machinesOrPods,
  type FaultContext,
  type FaultState,
  type PlanContext,
  type Selection,
} from "../../../kinds/index.ts";
import { NeedsHuman, ownershipTagsFor, readLeft } from "../../../undoing/index.ts";
import {
  checkEach,
  commandObjections,
  destinationShape,
  runCommand,
  runUndo,
  textOf,
  withDestination,
} from "../running/commands.ts";
import { isRecordedUndo, recordUndo, undoByHand } from "../running/recorded-undo.ts";
import { changeKey } from "../../machines/changes/change.ts";
import { uncheckedCommand } from "./unchecked.ts";

/** Stored in the marker of a command that was started. */
const left = z.strictObject({
  command: z.string(),
  targets: z.array(z.strictObject({ name: z.string(), id: z.string() })),
  /** The undo as planned. It is only compared: what runs comes from an environment, because a journal may be forged. */
  undo: z.string(),
  /** Identifies the undo, its check and their scripts. Records of earlier versions don't have it. */
  undoDigest: z.string().optional(),
  /** Stands in for the private arguments that `undo` leaves out. */
  argumentsDigest: z.string().optional(),
  timeoutMs: z.number(),
});
const record = z.object({
  ...left.shape,
  /** What it holds while it is in force. It is empty until the injection begins. */
  marks: z.record(z.string(), z.unknown()).optional(),
  /** Stamps of the data files that its undo shares with it, and that it has left unchanged. */
  inputs: z.record(z.string(), z.string()).optional(),
});
type State = z.output<typeof record>;

/** Extra time on top of a command's own timeout. */
const graceMs = 30_000;

export default defineFault({
  name: "command",
  summary: "runs a command defined in the environment file",
  description:
    "A drill only names the command. What it runs and how it is undone is defined under `commands` in the environment file.",
  notes: [
    "A command with `use: response`, such as a runbook, goes under the drill's `respond` instead of `faults`.",
    "The undo gets the command's `timeout` plus 30s, which is 90s by default.",
    "A fault's command needs `inForce`, either `undo` or `selfHealing`, and either `hits` or `$names`.",
  ],
  undoneBy: "running its undo command from the environment file",
  example: { run: "power-off", for: "2m", select: { role: "etcd", pick: 1 } },
  schema: z.strictObject({ run: z.string().min(1).describe("Its name under `commands` in the environment file") }),
  timeouts: { checkMs: 30_000, undoMs: (state) => (state?.timeoutMs ?? 60_000) + graceMs },
  record,

  async prepare(spec, context): Promise<State> {
    const { run } = spec;
    const { fault, world, refuse } = context;
    const command = commandNamed({ kind: "fault", id: fault }, run, world.environment);
    const targets = givenAs(context.targets);
    for (const why of uncheckedCommand(spec, command, world.environment)) refuse(why);
    for (const why of await commandObjections(command, targets, world)) refuse(why);
    context.plan({
      // A script's folder would crowd out its name.
      runs: textOf([basename(command.run[0]!), ...command.run.slice(1)], targets),
      waitsMs: command.timeout + graceMs,
      ...(!command.undo && { maySurvive: true }),
    });
    return {
      command: run,
      targets,
      ...recordUndo(command, targets, world.environment),
      timeoutMs: command.timeout,
      marks: {},
    };
  },

  describe({ run }, { fault, targets, states, world }) {
    const command = commandNamed({ kind: "fault", id: fault }, run, world.environment);
    const { targets: given, undo } = states[0]!;
    return [
      `run ${run}${targets.length > 0 ? ` on ${targets.map(({ name }) => name).join(", ")}` : ""}`,
      `: ${textOf(command.run, given)} (${undo === "" ? "it has no undo" : `undo: ${undo}`})`,
      given.length > 1 && command.inForce && !takesTargets(command.inForce)
        ? "; its inForce check can't tell the targets apart, so give it $names or $ids"
        : "",
    ].join("");
  },

  async inject(_settings, context) {
    const { fault, lastsMs, run } = context;
    const { marks: _marks, ...state } = context.state;
    const command = commandNamed({ kind: "fault", id: fault }, state.command, context.world.environment);
    const tags = ownershipTagsFor(fault, lastsMs, await withDestination(state, context), context);
    const marks = Object.fromEntries(heldBy(state, command).map((one) => [one, tags]));
    await context.save({ ...state, marks });
    context.allMarked?.();
    const mark = { key: changeKey(run.id, fault), tags };
    const ids = context.targets.map(({ id }) => id);
    const inFolder = (words: readonly string[] = []) => ({ words, folder: command.folder ?? "." });
    const others = command.undo ? [command.undo, command.inForce].map((words) => inFolder(words)) : [];
    const stamps = stampSharedInputs(inFolder(command.run), others, snapshotOf(context.world.environment));
    // Its children could break the target after the undo. Without an undo, one may be the server that it has restarted.
    await context.strike(ids, () =>
      runCommand(state.command, command, state.targets, mark, context, command.undo && "on-failure"),
    );
    const { same: inputs } = compareStamps(stamps);
    if (Object.keys(inputs).length > 0) await context.save({ ...state, marks, inputs });
  },

  isActive: async (_settings, context) =>
    checkEach(await context.world.commands(), recordedCommand(context), context.state.targets, context.signal),

  async checkRecovery(_settings, context) {
    const { state, targets, world, signal } = context;
    const command = recordedCommand(context);
    if (command.undo) return [];
    try {
      const checks = await checkEach(await world.commands(), command, state.targets, signal);
      return targets.flatMap(({ id }) => {
        const { active, says } = checks[state.targets.findIndex((one) => one.id === id)]!;
        return active ? { id, says: `${state.command} is still in effect (${says})` } : [];
      });
    } catch (error) {
      signal.throwIfAborted();
      // A check may fail for a target that was replaced, whose record doesn't depend on the answer.
      return targets.map(({ id }) => ({ id, says: `${state.command} may still be in effect: ${messageOf(error)}` }));
    }
  },

  async undo(_settings, context) {
    const { command: name, targets } = context.state;
    const { fault, run, world, signal, awaits } = context;
    const command = recordedCommand(context);
    const client = await world.commands();
    awaits?.(`${name} is still running and can't be undone until it exits`);
    await client.ended(changeKey(run.id, fault), signal);
    awaits?.(undefined);
    if (!command.inForce) return undoUnchecked(command, context);
    if (!command.undo) return leaveToPlatform(command, context);
    const check = { words: command.inForce, folder: command.folder ?? "." };
    const displaced = await displacedScript(check, snapshotOf(world.environment));
    const inputs = [{ ...check, words: command.undo }, check].map((one) =>
      replacedInputs(one, snapshotOf(world.environment)),
    );
    const [replaced] = [...(await Promise.all(inputs)).flat(), ...compareStamps(context.state.inputs ?? {}).edited];
    const isBlind =
      (displaced || replaced) && !(await checkEach(client, command, targets, signal)).some(({ active }) => active);
    if (isBlind && replaced)
      throw new NeedsHuman(
        `the undo of ${name} was not run, because it might restore something else: ${replaced} was replaced after the run began, and no inForce check sees the fault now. Restore that file, then recover the run`,
      );
    await runUndo(name, command, targets, context);
    if (isBlind)
      throw new NeedsHuman(
        `the undo can't be verified: scripts that ${displaced} uses have been edited, and their recorded copies did not see the fault before the undo either; restore those scripts, then recover the run`,
      );
    return `ran ${textOf(command.undo, targets)}`;
  },

  needs: ["commands"],
  permissions: { rbac: inventoryRules, eitherPlatform: true },
  mayRespond: true,
  selects: machinesOrPods.selects,
  pick,
  // A command may end by itself when its time is over.
  earlyEnd: "watched",
  configured({ command: name }, { fault, world }) {
    const { undo, timeout } = commandNamed({ kind: "fault", id: fault }, name, world.environment);
    return { name, hasUndo: undo !== undefined, endsWithinMs: timeout };
  },
  afterUndo: async ({ world, run, fault }) => (await world.commands()).unmark(changeKey(run.id, fault)),

  isUntagged: true,
  fromTags: (resources) => readLeft(resources, "command", left.extend(destinationShape))[0]!.left,

  byHand(state, { environment }) {
    return commandIfUnchanged(state, environment) ? undoByHand(state.command, state.targets, environment) : [];
  },

  reaches({ command, targets }, environment) {
    const { undo, inForce = [] } = environment.commands?.[command] ?? {};
    return undo && takesTargets([...undo, ...inForce]) ? targets : [];
  },
});

/** For a run that an earlier version stored. No new run injects a command without a check. */
async function undoUnchecked(command: CommandSettings, context: FaultContext & FaultState<State>): Promise<never> {
  const { state } = context;
  if (command.undo) await runUndo(state.command, command, state.targets, context);
  const done = command.undo ? `ran ${textOf(command.undo, state.targets)}` : "there is no undo to run";
  throw new NeedsHuman(
    `${done}, and nothing can verify the result: command ${state.command} had no inForce check. Add one to the environment file, then recover the run again, naming that file with --env`,
  );
}

/** @throws NeedsHuman if a self-healing fault is still in force, and no run is left to wait for its end */
async function leaveToPlatform(command: CommandSettings, context: FaultContext & FaultState<State>): Promise<string> {
  const { state, world, signal, isRecoveryChecked } = context;
  const said = `nothing to undo, as command ${state.command} has no undo`;
  // A response without an undo is a repair, which is meant to last.
  if (isRecoveryChecked || command.use === "response") return said;
  const checks = await checkEach(await world.commands(), command, state.targets, signal);
  const still = checks.find(({ active }) => active);
  if (!still) return `${said}, and its effect has ended (${checks[0]!.says})`;
  throw new NeedsHuman(
    `command ${state.command} has no undo, and is still in effect (${still.says}). Wait until the platform has repaired it, or do that by hand, then recover the run`,
  );
}

/** Another fault may run the command on other targets meanwhile, unless its undo would restore those too. */
function heldBy({ command: name, targets }: State, { run, undo = run }: CommandSettings): string[] {
  const isPerTarget = targets.length > 0 && takesTargets(run) && takesTargets(undo);
  return isPerTarget ? targets.map(({ id }) => `${id} by command ${name}`) : [`command ${name}`];
}

/**
 * The command, if it still undoes the fault as was recorded. A run's own snapshot is that record. Without it, as on
 * another machine or in a sweep, the command comes from a file that may have been edited since.
 */
function commandIfUnchanged(state: State, environment: Environment): CommandSettings | undefined {
  const { command: name, targets } = state;
  const command = environment.commands?.[name];
  if (!command || snapshotOf(environment)?.loadedFrom !== undefined) return command;
  // An earlier version may have run it without a check, which has been added since.
  const forms = [command, { ...command, inForce: undefined }];
  return forms.some((one) => isRecordedUndo(state, one, targets, environment)) ? command : undefined;
}

/** @throws NeedsHuman if the command has changed: it would restore something else, and its check would confirm that */
function recordedCommand({ state, world }: FaultState<State> & Pick<FaultContext, "world">): CommandSettings {
  const command = commandIfUnchanged(state, world.environment);
  if (command) return command;
  const { command: name, undo } = state;
  throw new NeedsHuman(
    `command ${name} was not run, because it or one of its scripts has changed since the fault was injected. Recover the run by its name on the machine that ran it, or restore the files that it used. If that undo cannot work, restore the target by hand, and release the lock with firedrill status --break-lock. Its undo was: ${undo || "none"}`,
  );
}

function pick(spec: FaultSpec & { readonly run: string }, context: PlanContext): Selection {
  const use = context.isResponse ? "response" : "fault";
  const { run, hits } = commandFor(use, spec.id, spec.run, context.world.environment);
  if (takesTargets(run)) {
    if (spec.select) return { targets: machinesOrPods.pick(spec, context).targets };
    throw ExpectedError.ofFault(spec.id, `command ${spec.run} needs targets; choose them with select`);
  }
  if (spec.select && context.isResponse)
    throw new ExpectedError(`response ${spec.id}: command ${spec.run} takes no targets; remove select`);
  if (spec.select) {
    const reason = `command ${spec.run} takes no targets, so a drill can't select any; remove select, or pass the command $names or $ids in the environment file`;
    throw ExpectedError.ofFault(spec.id, reason);
  }
  if (spec.rolling) {
    const reason = `command ${spec.run} takes no targets, so it can't be rolling; pass it $names or $ids in the environment file`;
    throw ExpectedError.ofFault(spec.id, reason);
  }
  const known = hits?.external?.find((name) => isOnPlatform(name, context.inventory));
  if (known !== undefined) {
    const reason = `command ${spec.run} lists ${known} under hits.external, but that is a machine, a node or a pod, to which other limits apply; list it under hits.names`;
    throw ExpectedError.ofFault(spec.id, reason);
  }
  if (hits?.external) return { targets: [...new Set(hits.external)].map(declaredTarget) };
  return { targets: hits ? machinesOrPods.pick({ id: spec.id, select: hits }, context).targets : [] };
}

function isOnPlatform(name: string, { instances, machines = [], kubernetes }: Inventory): boolean {
  const inCluster = [...(kubernetes?.nodes ?? []), ...(kubernetes?.pods ?? [])];
  return (
    [...instances, ...machines].some((one) => [one.id, one.name, shortName(one.name)].includes(name)) ||
    inCluster.some((one) => one.name === name)
  );
}

function declaredTarget(name: string): Target {
  const external = { noun: "target", id: name, inZone: 1, isDeclared: true } as const;
  return { kind: "external", id: `target/${name}`, name, zone: "", roles: [], external };
}

function givenAs(targets: readonly Target[]): State["targets"] {
  return targets.map(({ name, host = name, id }) => ({ name: host, id }));
}
