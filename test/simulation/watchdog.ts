import { messageOf } from "../../runner/core/errors.ts";
import type { Kinds } from "../../runner/kinds/kinds.ts";
import { beat, farewell, Hearing, untilDone, watchOver } from "../../runner/recovery/watchdog/process.ts";
import type { Weather } from "./life.ts";
import type { Actor, Scene } from "./scene.ts";
import { undoLeft } from "./undo-left.ts";

const beatEveryMs = 1_000;
/** How many replacements a harness starts. */
const mostNew = 3;

/** Like the real watchdog, one that dies is replaced as long as the harness lives. */
export class SimulatedWatchdog {
  /** Aborted when the last is gone. */
  readonly lost = new AbortController();
  readonly #scene: Scene;
  readonly #kinds: Kinds;
  readonly #weather: Weather;
  readonly #harness: Actor;
  #now: { readonly actor: Actor; readonly hearing: Hearing; readonly done: Promise<void> } | undefined;
  #started = 0;
  #isOver = false;

  constructor({ scene, kinds, weather, harness }: { scene: Scene; kinds: Kinds; weather: Weather; harness: Actor }) {
    this.#scene = scene;
    this.#kinds = kinds;
    this.#weather = weather;
    this.#harness = harness;
    this.#start();
    this.#beat();
    harness.process.died.then(
      () => this.leave(),
      (error: unknown) => this.lost.abort(error),
    );
  }

  /** Settles when the watchdog has nothing more to do, or is dead. */
  async done(): Promise<void> {
    await this.#now?.done;
  }

  process(): Actor["process"] | undefined {
    return this.#now?.actor.process;
  }

  kill(why: string): void {
    const now = this.#now;
    if (!now || now.actor.process.isDead()) return;
    now.actor.kill(why);
    if (this.#isOver || this.#harness.process.isDead()) return;
    if (this.#started <= mostNew) this.#start();
    else this.lost.abort(new Error("the watchdog is gone, and its replacements keep failing"));
  }

  end(): void {
    this.#isOver = true;
    this.#now?.hearing.hear(farewell);
    this.#now?.hearing.end();
  }

  /** The harness counts as gone, and the watchdog takes over. */
  leave(): void {
    if (this.#isOver) return;
    this.#isOver = true;
    this.#now?.hearing.end();
  }

  #beat(): void {
    const { clock } = this.#harness.process;
    if (this.#isOver) return;
    this.#now?.hearing.hear(beat);
    clock.schedule(clock.now() + beatEveryMs, () => this.#beat());
  }

  #start(): void {
    this.#started += 1;
    const actor = this.#scene.begin("the watchdog", this.#weather);
    const { clock } = actor.process;
    const hearing = new Hearing(clock);
    const work = async (): Promise<void> => {
      const kill = (): void => this.#harness.kill("by its watchdog, as it says nothing and a fault is overdue");
      if ((await watchOver({ hearing, clock, left: async () => this.#scene.leftRun(), kill })) === "farewell") return;
      await untilDone(clock, async () => {
        try {
          return (await undoLeft(this.#scene, this.#kinds, "watchdog", actor)).length === 0;
        } catch (error) {
          this.#scene.tell(`the watchdog: ${messageOf(error)}`);
          return false;
        }
      });
    };
    this.#now = { actor, hearing, done: Promise.race([work(), actor.process.died.then(() => undefined)]) };
  }
}
