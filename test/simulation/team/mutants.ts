import type { Mutant } from "../plant.ts";

/** Bugs that only show between machines or processes. */
export const teamMutants: readonly Mutant[] = [
  {
    name: "each machine has its own lock in the store",
    file: "runner/recovery/lock/object-store.ts",
    code: "`${base}.json`",
    instead: "`${base}.json${process.env.HOME}`",
  },
  {
    name: "another run's marks refuse nothing",
    file: "runner/planning/other-runs.ts",
    code: '[...asRefusals("other-run", refusals.map(inWords)), ...prepared.refusals]',
    instead: "prepared.refusals",
  },
  {
    name: "the timer sweeps what has not expired",
    file: "runner/recovery/sweep.ts",
    code: "expiredOnly ? expiryOf(things) : -Infinity",
    instead: "-Infinity",
  },
  {
    name: "the timer sweeps nothing",
    file: "runner/recovery/sweep.ts",
    code: "expiredOnly ? expiryOf(things) : -Infinity",
    instead: "clock.wall() + 60_000",
  },
  {
    name: "the watchdog waits for the store",
    file: "runner/recovery/lock/shared-lock.ts",
    code: "if (input.undoing) return",
    instead: "if (false) return",
  },
  {
    name: "stop doesn't wait for an answer",
    file: "runner/recovery/lock/stop.ts",
    code: "await answerTo(request, asked, input)",
    instead: '{ code: "stopped" }',
  },
  {
    name: "a hold is only heeded on the machine that set it",
    file: "runner/recovery/lock/object-store.ts",
    code: "`${base}.hold`",
    instead: "`${base}.hold${process.env.HOME}`",
  },
  {
    name: "a fault is injected without renewing the lock",
    file: "runner/execution/run-drill.ts",
    code: "await lock.renew(signal, hasInjected);",
    instead: "",
  },
  {
    name: "a holder gets no extra time to renew its lock in a slow store",
    file: "runner/recovery/lock/acquire.ts",
    code: "untilMs + callsPerRenewal * slowestReadMs",
    instead: "untilMs",
  },
  {
    name: "a gate's run reads today's files",
    file: "cli/campaign/launcher.ts",
    code: "...words, ...config,",
    instead: "...words,",
  },
  {
    name: "the watchdog reads today's file",
    file: "cli/recover/watchdog.ts",
    code: "recordedEnvironment(folder) ?? options",
    instead: "options",
  },
  {
    name: "a restriction in today's file is ignored",
    file: "runner/planning/edited-policy.ts",
    code: "await editedEnvironment(environment, world)",
    instead: "undefined",
  },
  {
    name: "today's file takes the place of the snapshot in the guard",
    file: "runner/planning/edited-policy.ts",
    code: "const refusals = guardRefusals(input);",
    instead:
      "const refusals = (await editedEnvironment(input.environment, world).catch(() => undefined)) ? [] : guardRefusals(input);",
  },
  {
    name: "a run ignores its owner's death",
    file: "runner/core/owner-process.ts",
    code: "process.ppid === owner.pid",
    instead: "true",
  },
  {
    name: "stop only looks where today's file leads",
    file: "cli/stop/started-from.ts",
    code: "return locks;",
    instead: "return [];",
  },
];
