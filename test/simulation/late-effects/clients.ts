import type { HttpClient } from "../../../runner/platform/http/client.ts";
import type { Exchange } from "../../../runner/platform/http/request.ts";
import { connectRoles } from "../../../runner/platform/roles.ts";
import type { World } from "../../../runner/platform/world.ts";
import type { SimulatedProcess } from "../process.ts";
import { workerRole } from "../workers.ts";
import type { LateEffects } from "./effects.ts";

const latencyMs = 2;

/** What the environment file says about the database. */
export function databaseSettings({ drawn: { database } }: LateEffects): object {
  if (!database) return {};
  const among = { role: workerRole };
  return {
    roleLookups: { primary: { among, url: "http://{address}:8008/primary" } },
    ...(database.hasHealthCheck && { healthChecks: { joined: { among, url: "http://{address}:8008/health" } } }),
  };
}

/** Adds the database's clients, and slows injections down. */
export function withLateClients(world: World, effects: LateEffects, { clock }: SimulatedProcess): World {
  const delaysMs = [...(effects.drawn.injectionsMs ?? [])];
  const http = effects.database ? async () => databaseClient(effects, clock) : world.http;
  return {
    ...world,
    http,
    roles: async () => connectRoles(world.environment, { ...world, http, clock }),
    async commands() {
      const client = await world.commands();
      return {
        ...client,
        async run(command, options) {
          if (command.words[1] === "off") await clock.sleep(delaysMs.shift() ?? 0, options?.signal);
          return client.run(command, options);
        },
      };
    },
    async machines() {
      const client = await world.machines();
      return {
        ...client,
        async begin(machine, change, options) {
          await clock.sleep(delaysMs.shift() ?? 0, options?.signal);
          return client.begin(machine, change, options);
        },
      };
    },
  };
}

/** Senders ask one member about itself; requesters write and read rows. */
function databaseClient(effects: LateEffects, clock: SimulatedProcess["clock"]): HttpClient {
  const database = effects.database!;
  return {
    sender: ({ url }) => ({
      send: (done) =>
        clock.schedule(clock.now() + latencyMs, () => {
          const { hostname, pathname } = new URL(url);
          const state = database.stateOf(effects.workerAt(hostname) ?? "");
          if (state === undefined) return done("refused");
          const isYes = pathname === "/primary" ? state === "primary" : state !== "joining";
          done(isYes ? "ok" : "5xx", { status: isYes ? 200 : 503, body: "" });
        }),
      close: () => {},
    }),
    requester: ({ method }) => ({
      ready: async () => {},
      async send({ body }, _n, signal) {
        await clock.sleep(latencyMs, signal);
        if (method === "GET") return exchangeOf(database.read());
        return exchangeOf(database.write(body!) ? [] : undefined);
      },
      close: () => {},
    }),
  };
}

function exchangeOf(rows: readonly string[] | undefined): Exchange {
  if (!rows) return { outcome: "refused", reply: undefined, explain: () => "connection refused" };
  const text = `[${rows.join()}]`;
  return { outcome: "ok", reply: { status: 200, header: () => undefined, text: () => text }, explain: () => "" };
}
