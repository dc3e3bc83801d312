import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { seeded, seedFor } from "../../../runner/core/rng.ts";
import { removeSavedSnapshots } from "../../../runner/environment/index.ts";
import type { Environment } from "../../../runner/environment/environment.ts";
import type { World } from "../../../runner/platform/world.ts";
import { simulatedClock } from "../../runner/simulated-clock.ts";
import { fair } from "../live.ts";
import { SimulatedPlatform } from "../platform.ts";
import type { Settings } from "../settings.ts";
import { worldFor } from "../world.ts";
import { commandsFor } from "./commands.ts";
import { closeFiles } from "./files.ts";
import type { Incident, Job, TeamLife } from "./life.ts";
import { Machine, type Process, type Site } from "./machine.ts";
import { SimulatedStore } from "./store.ts";
import { Witness } from "./witness.ts";
import { addBystander, moveToOtherAccount, otherAccount, Workspaces, type Change } from "./workspace.ts";

const timersAtOnce = 64;
const maxLifeMs = 2 * 60 * 60_000;
/** By then every mark and lock has expired on every clock, and the platform has healed what it can. */
const settlesWithinMs = 20 * 60_000;
const healthyStore = { maxLatencyMs: 50, lostShare: 0 };

export interface LivedTeam {
  readonly life: TeamLife;
  readonly processes: readonly Process[];
  readonly witness: Witness;
  /** Watches the platform in the other account. */
  readonly otherWitness: Witness;
  readonly changes: readonly Change[];
  readonly store: SimulatedStore;
  /** The platform at the beginning, and after the last sweeps of what has expired. */
  readonly wanted: Settings;
  readonly after: Settings;
  /** A run on a fresh machine after those sweeps. */
  readonly nextRun: Process;
  readonly story: readonly string[];
}

/** Plays out a team's life, in a thread in which `installSystem` was called. */
export async function liveTeam(life: TeamLife): Promise<LivedTeam> {
  const folder = mkdtempSync(join(tmpdir(), "firedrill-team-"));
  try {
    return await new Team(life, folder).live();
  } finally {
    closeFiles();
    removeSavedSnapshots();
    rmSync(folder, { recursive: true });
  }
}

class Team implements Site {
  readonly clock = simulatedClock(0, undefined, timersAtOnce);
  readonly folder: string;
  readonly main: Site["main"];
  readonly #life: TeamLife;
  readonly #story: string[] = [];
  readonly #machines: Machine[] = [];
  readonly #platform: SimulatedPlatform;
  readonly #otherPlatform: SimulatedPlatform;
  readonly #workspaces: Workspaces;
  readonly #store: SimulatedStore;
  readonly #commands: ReturnType<typeof commandsFor>;
  /** Jobs and incidents; the list grows while they are awaited. */
  readonly #tasks: Promise<unknown>[] = [];
  #isOver = false;

  constructor(life: TeamLife, folder: string) {
    const { seed } = life;
    const { clock } = this;
    this.#life = life;
    this.folder = folder;
    this.#platform = new SimulatedPlatform(life.platform, { clock, seed, tell: (what) => this.tell(what) });
    this.#store = new SimulatedStore(life.store ?? healthyStore, clock, seeded(seedFor(seed, "store")));
    addBystander(this.#platform);
    this.#otherPlatform = new SimulatedPlatform(life.platform, {
      clock,
      seed,
      tell: (what) => this.tell(`in the other account, ${what}`),
    });
    moveToOtherAccount(this.#otherPlatform);
    this.#workspaces = new Workspaces(life, this.#platform);
    this.#commands = commandsFor(this.#workspaces);
    this.main = this.#commands.child;
  }

  tell(what: string): void {
    this.#story.push(`${(this.clock.now() / 1_000).toFixed(3).padStart(9)} s  ${what.replaceAll(this.folder, "")}`);
  }

  connect(environment: Environment, process: Process): World {
    const { accountId } = environment.aws!;
    const world = worldFor({
      platform: accountId === otherAccount ? this.#otherPlatform : this.#platform,
      clock: this.clock,
      process: process.life,
      weather: fair,
      seed: seedFor(this.#life.seed, process.name),
      policy: undefined,
      beginChange: () => () => {},
      counted() {},
      wire: undefined,
    });
    const list = () => Promise.reject(new Error("no simulated command lists runs"));
    const stores = { shared: this.#life.store && { ...this.#store.clientFor(process), list }, lockHost: undefined };
    const sts: World["sts"] = async () => {
      const client = await world.sts();
      return { ...client, accountId: () => client.accountId().then(() => accountId) };
    };
    return { ...world, environment, variables: process.variables, sts, stores, async close() {} };
  }

  async live(): Promise<LivedTeam> {
    const { clock } = this;
    const life = this.#life;
    const wanted = this.#platform.settings();
    const witness: Witness = new Witness(this.#platform, clock, ({ machine }) =>
      this.#trigger(witness.injections.length, machine),
    );
    const otherWitness = new Witness(this.#otherPlatform, clock, () => {});
    this.#tasks.push(...life.jobs.map((job, index) => this.#runJob(job, `runner-${"abc"[index]}`)));
    this.#trigger(undefined, this.#machines[0]!);
    const finish = (work: Promise<unknown>): Promise<unknown> =>
      clock.until(Promise.race([work, clock.sleep(maxLifeMs)]));
    await finish(Promise.all([this.#allTasks(), this.#runTimer()]));

    this.#store.quality = healthyStore;
    await clock.advance(settlesWithinMs);
    // The first sweep keeps the lock if AWS goes on reporting the tags that it has removed.
    for (let sweeps = 0; sweeps < 2; sweeps += 1) {
      await finish(this.#commands.sweep(this.#newMachine("timer", 0)).exited);
      await clock.advance(settlesWithinMs);
    }
    const after = this.#platform.settings();
    const reboot = { id: "f1", kind: "instance-reboot", select: { role: "etcd", pick: 1 } };
    const nextRun = this.#commands.job(this.#newMachine("next", 0), { faults: [reboot], seed: life.seed });
    await finish(nextRun.exited);
    await clock.advance(settlesWithinMs);
    const processes = this.#machines.flatMap((machine) => machine.processes);
    const { changes } = this.#workspaces;
    return {
      life,
      processes,
      witness,
      otherWitness,
      changes,
      store: this.#store,
      wanted,
      after,
      nextRun,
      story: this.#story,
    };
  }

  #newMachine(name: string, skewMs: number): Machine {
    const machine = new Machine(
      this,
      `${name}${this.#machines.filter((one) => one.name.startsWith(name)).length + 1}`,
      skewMs,
    );
    this.#machines.push(machine);
    this.#workspaces.checkOut(machine);
    return machine;
  }

  async #allTasks(): Promise<void> {
    for (const task of this.#tasks) await task;
    this.#isOver = true;
  }

  async #runJob({ startMs, skewMs, retryAfterMs, ...work }: Job, name: string): Promise<void> {
    let machine = this.#newMachine(name, skewMs);
    for (const pauseMs of [startMs, ...retryAfterMs]) {
      await this.clock.sleep(pauseMs);
      if (machine.lostMs < Infinity) machine = this.#newMachine(name, skewMs);
      const exitCode = await this.#commands.job(machine, { ...work, seed: seedFor(this.#life.seed, name) }).exited;
      if (exitCode === 0 || exitCode === 1) return;
    }
  }

  async #runTimer(): Promise<void> {
    const { timer } = this.#life;
    if (!timer) return;
    const machine = this.#newMachine("timer", timer.skewMs);
    while (!this.#isOver) {
      await this.clock.sleep(timer.everyMs);
      await this.#commands.sweep(machine).exited;
    }
  }

  #trigger(injection: number | undefined, machine: Machine): void {
    if (this.#isOver) return;
    for (const incident of this.#life.incidents.filter(({ afterInjection }) => afterInjection === injection))
      this.#tasks.push(this.clock.sleep(incident.atMs).then(() => this.#happen(incident, machine)));
  }

  async #happen(incident: Incident, machine: Machine): Promise<void> {
    const { clock } = this;
    const job = machine.processes.filter(({ command, life }) => ["gate", "run"].includes(command) && !life.isDead());
    const run = job.at(-1);
    this.tell(`${machine.name}: ${JSON.stringify(incident)}`);
    switch (incident.what) {
      case "cancel":
        if (!run) return;
        for (const process of job) process.signal();
        await Promise.race([job[0]!.exited, clock.sleep(incident.graceMs)]);
        return incident.kills === "run" ? job.forEach((process) => process.kill()) : machine.lose();
      case "run killed":
        return run?.kill();
      case "gate killed":
        return job.find(({ command }) => command === "gate")?.kill();
      case "edit":
        return this.#workspaces.edit(machine, incident.how);
      case "stop on the runner":
        if (machine.lostMs === Infinity) await this.#commands.stop(machine).exited;
        return;
      case "runner lost":
        return machine.lose();
      case "run hangs":
        return run?.pause(incident.forMs);
      case "runner paused":
        return machine.processes.forEach((process) => process.pause(incident.forMs));
      case "store down": {
        const only = incident.from === "runner" ? machine : undefined;
        this.#store.outages.push({ fromMs: clock.now(), toMs: clock.now() + incident.forMs, how: incident.how, only });
        return;
      }
      case "stop":
        await this.#commands.stop(this.#newMachine("laptop", incident.skewMs)).exited;
        return;
      case "hold": {
        const laptop = this.#newMachine("laptop", incident.skewMs);
        await this.#commands.hold(laptop).exited;
        do await clock.sleep(incident.forMs);
        while ((await this.#commands.release(laptop).exited) !== 0);
      }
    }
  }
}
