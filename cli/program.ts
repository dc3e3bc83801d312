import { Argument, Command, CommanderError, Option } from "commander";
import { exitCodes } from "../runner/core/index.ts";
import { baselineCommand } from "./gate/baseline-command.ts";
import { checkOptions } from "./check/check-options.ts";
import { listable, schemaKinds, type Listable, type SchemaKind } from "./reference/choices.ts";
import { evidenceCommand, verifyCommand } from "./evidence/commands.ts";
import { forecastCommand } from "./forecast/command.ts";
import { gamedayCommand } from "./gameday/command.ts";
import { runGuarded } from "./terminal/guarded.ts";
import { labCommand } from "./lab/lab.ts";
import { compareCommand, historyCommand, trendCommand } from "./history/commands.ts";
import { settlePlatform } from "./platform/settle-platform.ts";
import { usualEnvironmentFile } from "./platform/usual-environment.ts";
import { version } from "./version.js";
import { wholeNumber } from "./terminal/whole-number.ts";

/**
 * The command line. Commands load what they need when they run, so that the quick ones stay quick.
 *
 * @param args without the program's own name
 * @returns the exit code; see docs/gate.md
 */
export async function runProgram(args: readonly string[]): Promise<number> {
  return runGuarded(async () => {
    let exitCode: number = exitCodes.held;
    const ends = (code: number): void => {
      exitCode = code;
    };
    try {
      await makeProgram(ends).parseAsync(args, { from: "user" });
      return exitCode;
    } catch (error) {
      // Commander has already printed the error.
      if (error instanceof CommanderError) return error.exitCode === 0 ? exitCodes.held : exitCodes.badInput;
      throw error;
    }
  });
}

const envFromHelp =
  "read the environment file, and the files next to it, from this git branch (for jobs that check out pull requests); none uses the checkout";

/**
 * All commands, none of them loaded yet.
 *
 * @param ends receives the exit code of the command that ran
 */
export function makeProgram(ends: (exitCode: number) => void): Command {
  const program = new Command("firedrill")
    .description("Breaks a platform on purpose and proves how it recovers.")
    .version(version())
    .showSuggestionAfterError()
    .configureHelp({ showGlobalOptions: true })
    .exitOverride();

  inheriting(program, "run <drill>")
    .description(
      `run a drill, by its catalogue name or path; without --env or --lab it runs on the platform of ${usualEnvironmentFile}, or in a temporary lab if there is no such file`,
    )
    .option("--env <file>", "the platform to run it on: an environment file")
    .option("--env-from <branch>", envFromHelp)
    .option("--lab <name>", "a running lab")
    .option("--seed <number>", "pick the same targets again on the same platform", wholeNumber("--seed"))
    .option("--set <name=value>", "set a parameter of the drill (may be repeated)", collect, [])
    .option("--recovery-timeout <duration>", "override the drill's recovery timeout, such as 90s")
    .option("--undo-timeout <duration>", "how long to keep trying to undo a fault before a human is called")
    .option("--without-responses", "skip the drill's responses to its faults (respond), to see what they are worth")
    .option("--out <folder>", "where runs are kept", "runs")
    .option("--json", "print the journal's lines instead of the progress")
    .option("--verbose", "in a terminal, print every step, not just the main events")
    .option(
      "--plan <hash>",
      "run only the plan with this hash, as printed by firedrill plan; refused if anything has changed since",
    )
    .option(
      "--approval <file>",
      "a second person's approval, as written by firedrill approve; by default it is read from the approvals folder",
    )
    .option("--allow-protected <name>", "the name of the environment, to break one that is protected")
    .option("--yes", "do not ask before breaking something")
    .option(
      "--id <run>",
      "the name of the run and of its folder in --out; derived from the time and the drill by default",
    )
    .option("--no-watchdog", "start no watchdog: if the run dies, its faults stay until you run firedrill recover")
    .action(async (drill: string, options) => {
      const { runCommand } = await import("./run/run.ts");
      ends(await runCommand(drill, options));
    });

  inheriting(program, "during <command...>")
    .usage("[options] -- <command> [arguments]")
    .description("run a command, and measure what the platform goes through meanwhile: what is down, and for how long")
    .option("--env <file>", "the platform: an environment file")
    .option("--env-from <branch>", envFromHelp)
    .option("--lab <name>", "a running lab")
    .option(
      "--probe <probe>",
      "what to watch: 'http <url>', or a kind such as etcd-write (may be repeated); by default what suits the environment",
      collect,
      [],
    )
    .option(
      "--objective <objective>",
      "what must hold for clients, such as 'longestOutage: 5s' (may be repeated)",
      collect,
      [],
    )
    .option("--drill <drill>", "use the probes and objectives of a drill, with the command instead of its faults")
    .option("--set <name=value>", "set a parameter of the drill (may be repeated)", collect, [])
    .option("--name <name>", "the name of these runs, for history and compare; derived from the command by default")
    .option("--out <folder>", "where runs are kept", "runs")
    .option("--allow-protected <name>", "the name of the environment, required if it is protected")
    .action(async (words: string[], options) => {
      const { duringCommand } = await import("./during/during.ts");
      ends(await duringCommand(words, options));
    });

  inheriting(program, "observe <time>")
    .description(
      "watch the platform while others work: report outages as they happen, and write a report after this time, such as 2h, or on Ctrl-C; breaks nothing",
    )
    .option("--verbose", "in a terminal, print every step, not just the main events")
    .option("--env <file>", "the platform: an environment file")
    .option("--lab <name>", "a running lab")
    .option(
      "--probe <probe>",
      "what to watch: 'http <url>', or a kind such as etcd-write (may be repeated); by default what suits the environment",
      collect,
      [],
    )
    .option(
      "--objective <objective>",
      "what must hold for clients, such as 'longestOutage: 5s' (may be repeated)",
      collect,
      [],
    )
    .option("--drill <drill>", "use the probes and objectives of a drill, without its faults")
    .option("--set <name=value>", "set a parameter of the drill (may be repeated)", collect, [])
    .option("--name <name>", "the name of these runs, for history and compare; observe by default")
    .option("--out <folder>", "where runs are kept", "runs")
    .option(
      "--allow-protected <name>",
      "the name of the environment, required if it is protected and a probe does more than read",
    )
    .action(async (time: string, options) => {
      const { observeCommand } = await import("./during/observe.ts");
      ends(await observeCommand(time, options));
    });

  inheriting(program, "plan <drill>")
    .description("show what a drill would hit and why that is safe; touches nothing")
    .option("--env <file>", "the platform: an environment file")
    .option("--env-from <branch>", envFromHelp)
    .option("--lab <name>", "a running lab")
    .option("--seed <number>", "pick the same targets again on the same platform", wholeNumber("--seed"))
    .option("--set <name=value>", "set a parameter of the drill (may be repeated)", collect, [])
    .option("--without-responses", "skip the drill's responses to its faults (respond), to see what they are worth")
    .option(
      "--out <folder>",
      "where runs are kept; a run there that left something broken must be recovered first",
      "runs",
    )
    .option("--json", "print the plan as JSON")
    .option("--allow-protected <name>", "the name of the environment, to plan for one that is protected")
    .action(async (drill: string, options) => {
      const { planCommand } = await import("./plan/plan.ts");
      ends(await planCommand(drill, options));
    });

  program.addCommand(forecastCommand(ends));

  inheriting(program, "approve <hash> [drill]")
    .usage("[options] [hash] <drill>")
    .description(
      "approve a plan for someone else to run: show it again, ask for confirmation, and write the approval to a file; without a hash, approve all plans of the drill; touches nothing",
    )
    .option("--env <file>", "the platform: an environment file")
    .option("--lab <name>", "a running lab")
    .option("--set <name=value>", "set a parameter of the drill (may be repeated)", collect, [])
    .option("--key <file>", "sign it with this SSH key; for a key in your agent, its public key is enough")
    .option(
      "--out <file>",
      "the file to write; by default in the environment's requireApproval.folder, or else in runs",
    )
    .option("--allow-protected <name>", "the name of the environment, for a plan in one that is protected")
    .option("--yes", "do not ask before approving")
    .action(async (hash: string, drill: string | undefined, options) => {
      const { approveCommand } = await import("./approval/approve.ts");
      ends(await approveCommand(hash, drill, options));
    });

  inheriting(program, "gate <what...>")
    .description(
      "run a suite, or drills one after another, before a change: fails when an SLO breaks or recovery became slower; without --env or --lab it runs in one temporary lab",
    )
    .option(
      "--env <file>",
      "the platform to run it on: an environment file; repeat it as <name>=<file> for each environment that the suite names",
      collect,
    )
    .option("--env-from <branch>", envFromHelp)
    .option("--lab <name>", "a running lab, or <name>=<lab>", collect)
    .option(
      "--repeat <number>",
      "how many times each drill is run, overriding the suite",
      wholeNumber("--repeat", 1, 50),
    )
    .option(
      "--baseline <file>",
      "compare recovery times with this: a file, a folder, main for the file as it is on that branch, or none",
    )
    .option("--junit <file>", "write all runs into one JUnit file")
    .option("--fail-fast", "stop after the first drill that does not hold")
    .option("--shard <which>", "run one part of the drills, such as 2/4 for the second of four")
    .option("--only <tag>", "run only drills with this tag (may be repeated: with any of them)", collect, [])
    .option(
      "--within <duration>",
      "how long the whole gate may take, such as 90m: drills that have not begun by then are not run; the suite's limit by default",
    )
    .option(
      "--changed <range>",
      "run only the drills that the suite's gate.paths selects for the files changed in this git range",
    )
    .option("--seed <number>", "pick the same targets again on the same platform", wholeNumber("--seed"))
    .option("--out <folder>", "where runs are kept", "runs")
    .option("--json", "print one JSON object per line instead of text")
    .option("--allow-protected <name>", "the name of the environment, to break one that is protected")
    .option("--yes", "do not ask before breaking something")
    .action(async (what: string[], options) => {
      const { gateCommand } = await import("./gate/gate.ts");
      ends(await gateCommand(what, options));
    });

  inheriting(program, "trust [file]")
    .description(
      `agree to the programs that an environment file runs and the secrets it sends, so that it needs no --env; by default ${usualEnvironmentFile}`,
    )
    .option("--revoke", "revoke everything you have agreed to for this file")
    .option("--yes", "do not ask")
    .action(async (file: string | undefined, options) => {
      const { trustCommand } = await import("./trust/trust.ts");
      ends(await trustCommand(file ?? usualEnvironmentFile, options));
    });

  inheriting(program, "init [file]")
    .description(
      `read a platform, and write its environment file: ${usualEnvironmentFile}, which is used when no other is named; touches nothing else`,
    )
    .option("--etcd <address>", "any member of an etcd cluster", collect)
    .option("--cacert <file>", "the CA of its members' certificates, as for etcdctl")
    .option("--cert <file>", "the client certificate")
    .option("--key <file>", "its private key")
    .option(
      "--ssh [login]",
      "how to log in to its machines, such as drills@; not needed when they all run on this machine",
    )
    .option("--kubeconfig [file]", "a Kubernetes cluster, by default the one that kubectl uses")
    .option("--context <name>", "the context of the kubeconfig, if it has several")
    .option("--aws [profile]", "an AWS account, by its AWS CLI profile")
    .option("--region <region>", "the AWS region; by default the profile's")
    .option("--name <name>", "the name of the environment")
    .action(async (file: string | undefined, options) => {
      const { initCommand } = await import("./init/init.ts");
      ends(await initCommand(file, options));
    });

  inheriting(program, "health")
    .alias("whole")
    .description(
      "check that the platform is healthy: etcd members healthy, groups as large as they should be, nodes and workloads ready; touches nothing",
    )
    .option("--env <file>", "the platform: an environment file")
    .option("--lab <name>", "a running lab")
    .option("--json", "print it as JSON")
    .action(async (options) => {
      const { healthCommand } = await import("./status/health.ts");
      ends(await healthCommand(options));
    });

  inheriting(program, "validate [drills...]")
    .description(
      "check drills, suites and game days, by name, file or folder, without touching anything; the whole catalogue by default",
    )
    .option("--set <name=value>", "set a parameter of the drills (may be repeated)", collect, [])
    .action(async (drills: string[], options) => {
      const { validateCommand } = await import("./drills/validate.ts");
      ends(await validateCommand(drills, options));
    });

  inheriting(program, "import <files...>")
    .description(
      "write drills from Chaos Toolkit, LitmusChaos, Chaos Mesh or AWS FIS experiments, and list line by line what could not be carried over",
    )
    .option("--to <folder>", "where to write the drills", "drills")
    .action(async (files: string[], options) => {
      const { importCommand } = await import("./import/import.ts");
      ends(await importCommand(files, options));
    });

  inheriting(program, "report <run>")
    .description("regenerate a run's reports from its journal, in all formats or in one")
    .option(
      "--format <format>",
      "only this one, such as html, json, markdown, junit, openmetrics or csv; printed unless --out names a file",
    )
    .option("--out <path>", "where to write: a folder, the run's own by default; with --format a file")
    .action(async (folder: string, options) => {
      const { reportCommand } = await import("./report/report.ts");
      ends(await reportCommand(folder, options));
    });

  program.addCommand(historyCommand(ends));
  program.addCommand(compareCommand(ends));
  program.addCommand(trendCommand(ends));
  program.addCommand(verifyCommand(ends));
  program.addCommand(evidenceCommand(ends));

  const check = inheriting(program, "check <history>")
    .description(
      "check whether a recorded history of operations is linearizable; an etcd history is also checked for watches, durability, stale reads, members and leases",
    )
    .action(async (history: string, options) => {
      const { checkCommand } = await import("./check/check.ts");
      ends(await checkCommand(history, options));
    });
  for (const { flags, says, choices, usual } of checkOptions) {
    const option = new Option(flags, says).default(usual);
    check.addOption(choices ? option.choices(choices) : option);
  }

  inheriting(program, "recover [run]")
    .description(
      "undo what a dead run left broken, given its name or folder; by default the newest run that left something",
    )
    .option("--env <file>", "the run's platform; by default the one that its command named")
    .option("--lab <name>", "a running lab")
    .option(
      "--sweep",
      "without a journal: find everything on the platform that has ownership tags, whatever the run, and undo it",
    )
    .option("--out <folder>", "where runs are kept", "runs")
    .option("--json", "print one JSON object per line instead of text")
    .action(async (run: string | undefined, options) => {
      const { recoverCommand } = await import("./recover/recover.ts");
      ends(await recoverCommand(run, options));
    });

  inheriting(program, "watchdog [run]")
    .description(
      "undo the faults of a run whose process is gone; firedrill run starts it, and stays in touch over standard input",
    )
    .option("--env <file>", "the run's platform: an environment file")
    .option("--lab <name>", "a running lab")
    .option("--secret <namespace/name>", "in a pod: the Secret with which the run shares its undo records")
    .action(async (folder: string | undefined, options) => {
      const { watchdogCommand } = await import("./recover/watchdog.ts");
      ends(await watchdogCommand(folder, options));
    });

  inheriting(program, "stop")
    .description("stop the current run, from any terminal or machine, and wait until everything is undone")
    .option("--env <file>", "the platform: an environment file; the one that is locked on this machine by default")
    .option("--lab <name>", "a running lab")
    .option("--run <run>", "only this run, even if others are running")
    .addOption(
      new Option(
        "--hold <reason>",
        "also block new runs in this environment, schedules and CI included, until --release",
      ).conflicts(["run", "release"]),
    )
    .addOption(new Option("--release", "lift a hold, without stopping anything").conflicts("run"))
    .action(async (options) => {
      if (options.hold !== undefined)
        return ends(await (await import("./stop/hold.ts")).holdCommand(options.hold, options));
      if (options.release) return ends(await (await import("./stop/hold.ts")).releaseCommand(options));
      const { stopCommand } = await import("./stop/stop.ts");
      ends(await stopCommand(options));
    });

  inheriting(program, "watch [run]")
    .description(
      "follow a run as it happens, by its name or folder; the newest by default. It only reads, so any number of people can watch",
    )
    .option("--out <folder>", "where runs are kept", "runs")
    .option(
      "--serve <port>",
      "serve it as a page for a wall display, on this machine only; 0 picks any free port",
      wholeNumber("--serve", 0, 65_535),
    )
    .option(
      "--env <file>",
      "the run's platform, for the page's stop button: an environment file; needed if its lock is not on this machine",
    )
    .option("--lab <name>", "a running lab")
    .option("--json", "print the journal's lines")
    .option("--verbose", "in a terminal, print every step, not just the main events")
    .action(async (run: string | undefined, options) => {
      const { watchCommand } = await import("./watch/watch.ts");
      ends(await watchCommand(run, options));
    });

  inheriting(program, "locks")
    .description("show who holds the lock of an environment: one drill runs at a time")
    .option("--env <file>", "the platform: an environment file; all that are locked on this machine by default")
    .option("--lab <name>", "a running lab")
    .option("--break <run>", "take the lock away from this run, whose process is gone")
    .option("--json", "print them as JSON")
    .action(async (options) => {
      const { locksCommand } = await import("./status/locks.ts");
      ends(await locksCommand(options));
    });

  inheriting(program, "permissions [drills...]")
    .description(
      "print the minimal Kubernetes roles and IAM policy that drills need; touches nothing; by default for all drills that the platform can run",
    )
    .option("--env <file>", "the platform: restrict them to its account, region, tags and namespaces")
    .option(
      "--service-account <namespace/name>",
      "bind the roles to this service account instead of firedrill's current identity (may be repeated)",
      collect,
      [],
    )
    .option("--watchdog", "print only what the watchdog needs to undo the drills")
    .option("--set <name=value>", "set a parameter of the drills (may be repeated)", collect, [])
    .option("--json", "as JSON instead of YAML")
    .addOption(new Option("--only <part>", "print only one of the two").choices(["kubernetes", "iam"]))
    .addOption(
      new Option("--format <format>", "print only the IAM policy, ready to apply").choices([
        "terraform",
        "cloudformation",
      ]),
    )
    .action(async (drills: string[], options) => {
      const { permissionsCommand } = await import("./permissions/permissions.ts");
      ends(await permissionsCommand(drills, options));
    });

  inheriting(program, "doctor [drills...]")
    .description(
      "check that the platform grants the permissions that drills need, and list those that are missing; the whole catalogue by default",
    )
    .option("--env <file>", "the platform: an environment file")
    .option("--lab <name>", "a running lab")
    .option("--set <name=value>", "set a parameter of the drills (may be repeated)", collect, [])
    .action(async (drills: string[], options) => {
      const { doctorCommand } = await import("./permissions/doctor.ts");
      ends(await doctorCommand(drills, options));
    });

  inheriting(program, "list")
    .description("list all faults, probes or drills, with a line on each")
    .addArgument(new Argument("<faults|probes|drills>", "what to list").choices(listable))
    .option(
      "--fits",
      "for drills: show which ones the platform can run, and why it can't run the others; plans each one and touches nothing",
    )
    .option("--env <file>", "with --fits: the platform: an environment file")
    .option("--lab <name>", "with --fits: a running lab")
    .option("--json", "print them as JSON")
    .action(async (what: Listable, options) => {
      const { listCommand } = await import("./reference/list.ts");
      ends(await listCommand(what, options));
    });

  inheriting(program, "explain <kind>")
    .description("explain a fault or a probe: its keys, what undoes it, the permissions it needs, and an example")
    .action(async (kind: string) => {
      const { explainCommand } = await import("./reference/explain.ts");
      ends(await explainCommand(kind));
    });

  inheriting(program, "schema")
    .description("print the JSON Schema that editors use to check and complete drills, environment files and others")
    .addArgument(new Argument("[kind]", "the kind of file").choices(schemaKinds).default("drill"))
    .action(async (kind: SchemaKind) => {
      const { schemaCommand } = await import("./reference/schema.ts");
      ends(await schemaCommand(kind));
    });

  inheriting(program, "completion")
    .description(
      'print a script that completes commands, options and names in a shell: eval "$(firedrill completion bash)"',
    )
    .addArgument(new Argument("[shell]", "which one").choices(["bash", "zsh"]).default("bash"))
    .action(async (shell: "bash" | "zsh") => {
      const { completionCommand } = await import("./reference/completion.ts");
      ends(await completionCommand(program, shell));
    });

  inheriting(program, "status")
    .description("show the next slots, the last verdicts, and whether anything is broken right now; touches nothing")
    .option("--state <folder>", "where the state of a schedule is kept, to show its next slots")
    .option("--out <folder>", "where runs are kept", "runs")
    .option("--env <file>", "look at this platform as well: an environment file")
    .option("--lab <name>", "a running lab")
    .option("--json", "print it as JSON")
    .action(async (options) => {
      const { statusCommand } = await import("./status/status.ts");
      ends(await statusCommand(options));
    });

  program.addCommand(baselineCommand(ends));
  program.addCommand(gamedayCommand(ends));
  program.addCommand(labCommand(ends));
  program.hook("preAction", (_program, command) => (command.parent === program ? settlePlatform(command) : undefined));
  return program;
}

/** A sub-command that throws instead of ending the process, as the program does. */
function inheriting(program: Command, nameAndArguments: string): Command {
  return program.command(nameAndArguments).exitOverride();
}

function collect(value: string, before: readonly string[] = []): string[] {
  return [...before, value];
}
