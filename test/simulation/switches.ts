// Somebody switches to another cluster or AWS account while a fault is in force.
import { presentAct } from "../../runner/platform/changes.ts";
import type { ProgramAccess } from "../../runner/platform/programs/index.ts";
import type { World } from "../../runner/platform/world.ts";
import { noDestination } from "../runner/faults/custom/fake-commands.ts";
import { awsManner, kubernetesManner, type Manner } from "./calls.ts";
import type { Chance } from "./chance.ts";
import { isFair, type DrawnLife, type Switched } from "./life.ts";

/**
 * What the other platform would get. After a switch of the `cluster` or the `account`, firedrill's own clients lead
 * there. After a switch of the `context`, the commands of a process that hasn't run any yet do, as in another shell.
 */
export class Switches {
  /** What undos did to the other platform. */
  readonly changedElsewhere: string[] = [];
  readonly switched = new Set<Switched>();
  /** No check can notice a switch between itself and the call that follows it, so none is made from then on. */
  hasBegunUndo = false;
  readonly #hasChanged: () => boolean;

  constructor(hasChanged: () => boolean) {
    this.#hasChanged = hasChanged;
  }

  /** The world of one process, which follows the switches. */
  follow(world: World): World {
    const identify = async (what: Switched, own: Promise<string>, other: string): Promise<string> => {
      this.hasBegunUndo ||= this.#hasChanged();
      const answer = await own;
      return this.switched.has(what) ? other : answer;
    };
    let first: ProgramAccess | undefined;
    const programs = async () => (first ??= accessTo(this.switched.has("context") ? "production" : "staging"));
    return {
      ...world,
      programs,
      ec2: async () => this.#watched(await world.ec2(), "account", awsManner),
      autoScaling: async () => this.#watched(await world.autoScaling(), "account", awsManner),
      sts: async () => {
        const client = await world.sts();
        return replacing(client, {
          accountId: (signal) => identify("account", client.accountId(signal), "999999999999"),
        });
      },
      kubernetes: async () => {
        const client = this.#watched(await world.kubernetes(), "cluster", kubernetesManner);
        return replacing(client, { clusterUid: (options) => identify("cluster", client.clusterUid(options), "other") });
      },
      commands: async () => {
        const client = await world.commands();
        return replacing(client, {
          run: async (command, options) => {
            const { context } = (command.access ?? (await programs())).destination.kubernetes!;
            if (context !== "staging") this.changedElsewhere.push(`${command.words.join(" ")} in context ${context}`);
            return client.run(command, options);
          },
        });
      },
    };
  }

  #watched<T extends object>(client: T, what: Switched, { looks }: Manner): T {
    return new Proxy(client, {
      get: (target, action: string) => {
        const method = (target as Record<string, unknown>)[action];
        if (typeof method !== "function") return method;
        return (...args: unknown[]): unknown => {
          const isUndo = presentAct()?.during === "undo";
          this.hasBegunUndo ||= isUndo;
          if (isUndo && this.switched.has(what) && !looks.has(action))
            this.changedElsewhere.push(`${action} in the other ${what}`);
          return method.apply(target, args);
        };
      },
    });
  }
}

/** A client may be a proxy, which a spread would not copy. */
function replacing<T extends object>(client: T, methods: Partial<T>): T {
  return new Proxy(client, { get: (target, key) => methods[key as keyof T] ?? target[key as keyof T] });
}

function accessTo(context: string): ProgramAccess {
  const access: ProgramAccess = {
    ...noDestination,
    destination: { kubernetes: { context } },
    aimedAt: ({ kubernetes }) => (kubernetes!.context === context ? access : accessTo(kubernetes!.context)),
  };
  return access;
}

/** Adds a switch, but only in fair weather: a platform that gives no answer can't be told from the fault's own. */
export function withSwitch(life: DrawnLife, chance: Chance): DrawnLife {
  if (!isFair(life) || life.hasRealClients) return life;
  const runsCommand = life.drill.faults.some(({ kind }) => kind === "command");
  const switched = chance.of<Switched>([
    "account",
    ...(life.platform.cluster ? (["cluster", "cluster"] as const) : []),
    ...(runsCommand ? (["context", "context"] as const) : []),
  ]);
  const accident = { what: "switched", switched, atMs: 0, forMs: chance.between(10_000, 180_000) } as const;
  return { ...life, accidents: [...life.accidents, accident] };
}
