import { z } from "zod";
import { howToSet } from "../../../../scenarios/given-by.ts";
import { suggest } from "../../../../scenarios/nearest.ts";
import { advice, exitCodes, ExpectedError, listed, messageOf, withDeadline, type Target } from "../../../core/index.ts";
import { parsePostgresUrl, type Environment } from "../../../environment/index.ts";
import { defineWritesProbe } from "../../../kinds/index.ts";
import { PostgresRefusal, schemaOf } from "../../../platform/index.ts";
import { cleanupOf, tableCleanup, undoFault } from "../../../undoing/index.ts";

interface Settings {
  readonly database?: string | undefined;
}

const defaultMaxRate = 100;
const createTimeoutMs = 10_000;

export default defineWritesProbe<Settings>({
  summary: "writes rows to PostgreSQL, and reads them back",
  description:
    "It commits rows to a table of its own, reads them back from the primary after recovery, and drops the table.",
  notes: [
    "It commits with the `synchronous_commit` of its user and database, so give them your application's setting.",
    "Each write's id is a primary key, so a retry can't create a duplicate. To test your application's retries, use `http-writes`.",
  ],
  example: { database: "ledger" },
  schema: z.strictObject({
    database: z
      .string()
      .min(1)
      .optional()
      .describe(
        "Its name under `postgres` in the environment file. You can leave it out if the drill hits an RDS database that is listed there. A drill that hits no RDS database doesn't need it either, as long as only one database is listed",
      ),
  }),
  needs: ["postgres"],
  ...tableCleanup,

  address: (spec, environment) => findDatabase(spec, environment)?.url,
  leaves(spec, environment) {
    const database = findDatabase(spec, environment);
    const table = database ? `${schemaOf(database)}.firedrill_<run> in ${database.url}` : "of its own";
    return `to a new table ${table}, which it drops afterwards`;
  },

  // Writes to a database that the drill doesn't touch would pass every SLO.
  async resolve(spec, { hit, world: { environment } }) {
    const targets = hit.filter(({ kind }) => kind === "database");
    if (spec.database !== undefined || targets.length === 0 || !environment.postgres) return { spec };
    const [database] = Object.entries(environment.postgres).find(([, { url }]) => isEndpointOf(targets, url)) ?? [];
    if (database !== undefined) return { spec: { ...spec, database } };
    throw new ExpectedError(
      `no URL under postgres is an endpoint of ${listed(targets.map(({ name }) => name))}; if one leads there, give its name as the probe's database (${howToSet("postgres")} in a catalogue drill)`,
    );
  },

  async preflight(spec, { name: probe, world }) {
    const { name, tls, maxRate = defaultMaxRate } = requireDatabase(probe, spec, world.environment);
    await (await (await world.postgres()).database(name)).check();
    return {
      rateLimit: { setting: `postgres.${name}.maxRate`, max: maxRate, perSecond: spec.rate * (spec.retries + 1) },
      warnings:
        world.environment.watchdog?.job && tls && (tls.ca ?? tls.cert)
          ? [
              `needs the files of postgres.${name}.tls, which the watchdog's Job may lack; after a crash, drop its table with ${advice("recover --sweep")}`,
            ]
          : [],
    };
  },

  async connect(spec, { name: probe, world, clock, run, note, registerCleanup }) {
    const client = await world.postgres();
    const database = requireDatabase(probe, spec, world.environment);
    const table = (await client.database(database.name)).table({
      environment: world.environment.name,
      run: run.id,
      probe,
    });
    const names = { database: database.name, schema: schemaOf(database), run: run.id, probe };
    const record = { ...names, hasDefaultTls: true };
    if (Object.values(names).some((text) => world.mask.text(text) !== text))
      throw new ExpectedError(
        `probe ${probe} could not find its table after a crash, as its own or its database's name contains a secret; change one of the two`,
      );
    const cleaned = await registerCleanup(`the table ${table.name} in database ${database.name}`, record);
    const close = async (): Promise<void> => {
      const undo = { id: probe, undo: cleanupOf(tableCleanup, record), timeoutMs: undefined, cutShortMs: undefined };
      const { verified, said } = await undoFault({ ...undo, world, clock, run, note });
      cleaned(verified, said);
      if (!verified) note(`probe ${probe} could not drop its table ${table.name}: ${said}`);
    };
    try {
      await withDeadline(clock, createTimeoutMs, database.url, (signal) => table.create(signal));
    } catch (error) {
      if (error instanceof PostgresRefusal) cleaned(true, "the table was never created");
      else await close();
      throw new ExpectedError(`probe ${probe} could not create its table: ${messageOf(error)}`, exitCodes.inconclusive);
    }
    return {
      async write(id, signal) {
        try {
          await table.insert(id, signal);
          return { outcome: "acknowledged" };
        } catch (error) {
          return { outcome: error instanceof PostgresRefusal ? "refused" : "unanswered", why: messageOf(error) };
        }
      },
      readBack: (ids, signal) => table.find(ids, signal),
      seesDuplicates: true,
      close,
    };
  },
});

function findDatabase({ database }: Settings, { postgres = {} }: Environment) {
  const matches = Object.entries(postgres).filter(([name]) => name === (database ?? name));
  return matches.length === 1 ? { name: matches[0]![0], ...matches[0]![1] } : undefined;
}

function requireDatabase(probe: string, spec: Settings, environment: Environment) {
  const found = findDatabase(spec, environment);
  if (found) return found;
  const names = Object.keys(environment.postgres ?? {});
  const reason =
    spec.database === undefined
      ? `say which database it writes to; under postgres, the environment has ${names.join(", ") || "none"}`
      : `the environment has no postgres.${spec.database}; ${suggest(spec.database, names, "databases")}`;
  throw ExpectedError.ofProbe(probe, reason);
}

/** RDS names an endpoint after its instance or cluster: `orders.c9akciq32.eu-west-1.rds.amazonaws.com`. */
function isEndpointOf(targets: readonly Target[], url: string): boolean {
  return parsePostgresUrl(url)!.servers.some(
    ({ host }) => /\.rds\.(.+\.)?amazonaws\.com/.test(host) && targets.some(({ name }) => host.startsWith(`${name}.`)),
  );
}
