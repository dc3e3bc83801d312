import { z } from "zod";
import type { FaultSpec } from "../../../../scenarios/schema.ts";
import { quoted } from "../../../../scenarios/shell.ts";
import { ExpectedError, messageOf, type Target } from "../../../core/index.ts";
import {
  commandFor,
  commandNamed,
  hasChangedScripts,
  takesTargets,
  type CommandSettings,
} from "../../../environment/index.ts";
import {
  defineFault,
  inventoryRules,
  machineSelects,
  machinesIn,
  matchMachines,
  pickFrom,
  pickPods,
  podTarget,
  requireTargets,
  selectsPods,
  targetOf,
  type FaultContext,
  type PlanContext,
} from "../../../kinds/index.ts";
import type { CommandsClient } from "../../../platform/index.ts";
import { notBegun, ownershipTagsFor, readLeft, tagsRecord, waitUntil } from "../../../undoing/index.ts";
import {
  asOwn,
  commandObjections,
  isSameCommand,
  requireUnchanged,
  runCommand,
  textOf,
  type Given,
} from "../running/commands.ts";
import { changeKey } from "../../machines/changes/change.ts";
import { hasNotBegun } from "../../undo-records.ts";

/** Stored in the marker of a command that was started. */
const left = z.strictObject({
  command: z.string(),
  targets: z.array(z.strictObject({ name: z.string(), id: z.string() })),
  /** The undo as planned, for display only: what runs always comes from the environment file, never from a journal. */
  undo: z.string(),
  timeoutMs: z.number(),
});
const record = left.extend({ fault: z.string(), lastsMs: z.number(), marks: tagsRecord });

/** Extra time on top of a command's own timeout. */
const graceMs = 30_000;
/** sshd drops connections once ten are logging in, as they would on a jump host. */
const maxChecksAtOnce = 8;

export default defineFault<{ run: string }>({
  summary: "runs a command defined in the environment file",
  description:
    "A drill only names the command. What it runs and how it is undone is defined under `commands` in the environment file.",
  notes: ["A command with `use: response`, such as a runbook, goes under `respond` instead."],
  mayRespond: true,
  undoneBy: "running its undo command from the environment file",
  example: { run: "power-off", for: "2m", select: { role: "etcd", pick: 1 } },
  schema: z.strictObject({ run: z.string().min(1).describe("Its name under `commands` in the environment file") }),
  selects: [...machineSelects, "namespace", "labels", "owner", "node"],
  needs: ["commands"],
  permissions: { iam: [], rbac: inventoryRules, eitherPlatform: true },

  async plan(spec, context) {
    const { world } = context;
    const command = commandFor(context.isResponse ? "response" : "fault", spec.id, spec.run, world.environment);
    const targets = targetsOf(spec, command, context).map((target) => ({
      ...target,
      ...(command.undo ? { survives: true as const } : {}),
    }));
    const given = targets.map(givenAs);
    const client = await world.commands();
    const undo = command.undo ? textOf(command.undo, given) : "";
    const objections = await commandObjections(command, given, world);
    const where = objections.length === 0 ? await whereInForce(client, command, given, context.signal) : undefined;
    if (where !== undefined) objections.push(`${spec.run} is already in effect${where}: the drill would prove nothing`);
    return {
      targets,
      says: [
        `run ${spec.run}: ${textOf(command.run, given)}`,
        ...(targets.length > 0
          ? [` on ${targets.map(({ name }) => name).join(", ")}`]
          : context.isResponse
            ? []
            : ["; no limit applies to it, because the environment file does not say what it hits (hits)"]),
        undo === "" ? " (not undone)" : ` (undone: ${undo})`,
        given.length > 1 && command.inForce && !takesTargets(command.inForce)
          ? "; its inForce check can't tell the targets apart, so give it $names or $ids"
          : "",
      ].join(""),
      undo: {
        fault: spec.id,
        lastsMs: context.lastsMs,
        command: spec.run,
        targets: given,
        undo,
        timeoutMs: command.timeout,
        marks: {},
      },
      ...(command.undo ? {} : { maySurvive: true }),
      waitsMs: command.timeout + graceMs,
      objections,
      ...(command.inForce
        ? {}
        : {
            unobservable: context.isResponse
              ? `command ${spec.run} has no inForce check`
              : `firedrill cannot tell whether ${spec.run} took effect: the environment file has no inForce check for it`,
          }),
    };
  },

  async inject({ undo, targets }, context) {
    const known = record.parse(undo);
    const { fault, lastsMs, marks: _marks, ...about } = known;
    const { world } = context;
    const command = commandNamed(`fault ${fault}`, known.command, world.environment);
    await requireUnchanged(known.command, command);
    const tags = ownershipTagsFor(fault, lastsMs, about, context);
    // Another fault may run it on other targets meanwhile, unless its undo would restore those too.
    const isPerTarget = targets.length > 0 && takesTargets(command.run) && takesTargets(command.undo ?? command.run);
    const marked = isPerTarget
      ? targets.map(({ id }) => `${id} by command ${known.command}`)
      : [`command ${known.command}`];
    // This journal entry tells a later recovery that the command may have started.
    await context.amend({ ...known, marks: Object.fromEntries(marked.map((thing) => [thing, tags])) });
    context.allMarked?.();
    await context.strike(
      targets.map(({ id }) => id),
      () => runCommand(known.command, command, known.targets, { key: changeKey(context.run.id, fault), tags }, context),
    );
  },

  observeTimeoutMs: 30_000,
  async observe({ undo }, { world, signal }) {
    const known = record.parse(undo);
    const command = commandNamed(`fault ${known.fault}`, known.command, world.environment);
    const answers = await checkEach(await world.commands(), command, known.targets, signal);
    return answers.map((answer, index) => ({
      id: known.targets[index]?.id ?? known.command,
      ...answer,
      // Without an undo, the fault cannot be ended early.
      inForce: answer.took || !command.undo,
    }));
  },

  undoWithinMs: (undoRecord) => (undoRecord ? record.parse(undoRecord).timeoutMs : 60_000) + graceMs,
  async undo(undoRecord, context) {
    const { fault, command: name, targets, marks, undo } = record.parse(undoRecord);
    if (hasNotBegun({ marks })) return notBegun;
    const { world, signal, note } = context;
    const command = commandNamed(`fault ${fault}`, name, world.environment);
    const client = await world.commands();
    const key = changeKey(context.run.id, fault);
    context.awaits?.(`${name} is still running and can't be undone until it exits`);
    await client.ended(key, signal);
    context.awaits?.(undefined);
    const said = command.undo
      ? await runUndo(command.undo)
      : `nothing to do, as the environment file has no undo command for ${name}`;
    await client.unmark(key);
    return said;

    async function runUndo(words: readonly string[]): Promise<string> {
      const text = textOf(words, targets);
      if (!isSameCommand(text, undo)) note(`the undo command for ${name} has changed in the environment file: ${text}`);
      // It runs all the same: refusing would leave the fault in force.
      const changed = await hasChangedScripts(command).then(
        (has) => (has ? "; one of its scripts had changed since the plan" : ""),
        (error: unknown) => `; its scripts could not be checked for changes: ${messageOf(error)}`,
      );
      const ended = await client.run(asOwn(command, words, targets), {
        signal,
        heard: (line) => note(`undo of ${name}: ${line}`),
      });
      if (ended.exitCode !== 0)
        throw new Error(`${text} exited with code ${ended.exitCode}${ended.said && `: ${ended.said}`}`);
      const check = () => whereInForce(client, command, targets, signal);
      const where = await check();
      if (where !== undefined)
        await waitUntil(
          context,
          command.timeout,
          `${text} has finished, but ${name} is still in effect${where}`,
          async () => (await check()) === undefined,
        );
      return `ran ${text}${changed}`;
    }
  },

  isUntagged: true,
  fromTags(fault, things) {
    const [found] = readLeft(things, "command", left);
    return { fault, lastsMs: 0, ...found!.left };
  },

  byHand(undoRecord, environment) {
    const { command, targets } = record.parse(undoRecord);
    const { folder, undo } = environment.commands?.[command] ?? {};
    return undo ? [`${folder === undefined ? "" : `cd ${quoted(folder)} && `}${textOf(undo, targets)}`] : [];
  },

  reaches(undoRecord, environment) {
    const { command, targets } = record.parse(undoRecord);
    const { undo, inForce = [] } = environment.commands?.[command] ?? {};
    return undo && takesTargets([...undo, ...inForce]) ? targets : [];
  },
});

function targetsOf(
  spec: FaultSpec & { readonly run: string },
  { run, hits }: CommandSettings,
  context: PlanContext,
): Target[] {
  if (takesTargets(run)) {
    if (spec.select) return chooseAny(spec, context);
    throw new ExpectedError(`fault ${spec.id}: command ${spec.run} needs targets; choose them with select`);
  }
  if (spec.select && context.isResponse)
    throw new ExpectedError(`response ${spec.id}: command ${spec.run} takes no targets; remove select`);
  if (spec.select)
    throw new ExpectedError(
      `fault ${spec.id}: command ${spec.run} takes no targets, so a drill can't select any; remove select, or pass the command $names or $ids in the environment file`,
    );
  if (spec.rolling)
    throw new ExpectedError(
      `fault ${spec.id}: command ${spec.run} takes no targets, so it can't be rolling; pass it $names or $ids in the environment file`,
    );
  return hits ? chooseAny({ id: spec.id, select: hits }, context) : [];
}

function givenAs({ name, host = name, id }: Target): Given[number] {
  return { name: host, id };
}

/** Undefined if nowhere, or there is no check; empty if on all targets; otherwise ` on m2`. */
async function whereInForce(...check: Parameters<typeof checkEach>): Promise<string | undefined> {
  const answers = await checkEach(...check);
  if (!answers.some(({ took }) => took)) return undefined;
  const [, , targets] = check;
  const names = targets.flatMap(({ name }, index) => (answers[index]!.took ? name : []));
  return names.length === targets.length ? "" : ` on ${names.join(", ")}`;
}

/**
 * One answer of `inForce` for each target, or one if there are no targets; none without that check. A single answer
 * can't do, since an effect needs "all" and an undo "none".
 *
 * @throws Error when the check answers neither yes nor no
 */
async function checkEach(
  client: CommandsClient,
  command: CommandSettings,
  targets: Given,
  signal?: FaultContext["signal"],
): Promise<{ took: boolean; says: string }[]> {
  const { inForce } = command;
  if (!inForce) return [];
  const ask = async (some: Given) => ({
    ...(await client.run(asOwn(command, inForce, some), signal ? { signal } : {})),
    text: textOf(inForce, some),
  });
  // Asked first, so that a change between the calls only delays the awaited answer.
  const together = await ask(targets);
  const each: (typeof together)[] = [];
  if (targets.length > 1 && takesTargets(inForce))
    for (let from = 0; from < targets.length; from += maxChecksAtOnce)
      each.push(...(await Promise.all(targets.slice(from, from + maxChecksAtOnce).map((one) => ask([one])))));
  // A script that needs all its targets, such as both ends of a link, says the same about each of them alone.
  const differ = each.some(({ exitCode }) => exitCode !== each[0]!.exitCode);
  const answers = differ ? each : Array.from({ length: Math.max(1, targets.length) }, () => together);
  return answers.map(({ exitCode, said, text }) => {
    if (exitCode > 1)
      throw new Error(
        `${text} exited with code ${exitCode}, which is neither yes (0) nor no (1)${said && `: ${said}`}`,
      );
    return { took: exitCode === 0, says: `${text} says ${exitCode === 0 ? "yes" : "no"}${said && `: ${said}`}` };
  });
}

/** Selects pods if the selection uses pod keys, otherwise machines. */
function chooseAny({ id, select = {} }: Pick<FaultSpec, "id" | "select">, context: PlanContext): Target[] {
  if (selectsPods(select) || select.node !== undefined) return pickPods({ id, select }, context).map(podTarget);
  const { inventory, rng } = context;
  const machines = machinesIn(inventory);
  const picked = pickFrom(matchMachines(machines, select), select.pick ?? "all", rng);
  requireTargets(picked, select, id, "machine", inventory);
  return picked.map((machine) => targetOf(machine, machines));
}
