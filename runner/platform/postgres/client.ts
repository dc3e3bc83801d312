import { createSecureContext, type SecureContext } from "node:tls";
import {
  DeadlineExceeded,
  exitCodes,
  ExpectedError,
  messageOf,
  Refused,
  withDeadline,
  type Clock,
} from "../../core/index.ts";
import { parsePostgresUrl, postgresHosts, type PostgresSettings } from "../../environment/index.ts";
import { defaultTlsAdvice, tlsInForce } from "../default-tls.ts";
import type { DnsClient } from "../network.ts";
import { isOfTls, readPem, whyUnusable } from "../tls.ts";
import { escapeIdentifier, escapeLiteral, type Connection } from "./connection.ts";
import { PostgresRefusal, readOnlyCode } from "./errors.ts";
import { Pool } from "./pool.ts";
import { schemaOf, type TableOwner } from "./table-name.ts";
import { listOwners, writesTable, type WritesTable } from "./tables.ts";

export interface PostgresDatabase {
  /**
   * Checks that a probe can safely create its table. Changes nothing.
   *
   * @throws ExpectedError with the remedy
   */
  check(): Promise<void>;
  /** @param schema by default the environment's */
  table(owner: TableOwner, schema?: string): WritesTable;
  tableOwners(signal: AbortSignal): Promise<TableOwner[]>;
}

export interface PostgresClient {
  /**
   * @param hasDefaultTls false to use TLS only if the environment has the key `tls`
   * @throws ExpectedError if the environment doesn't have it, or its certificates can't be read
   */
  database(name: string, hasDefaultTls?: boolean): Promise<PostgresDatabase>;
  close(): void;
}

const defaultMaxConnections = 10;
const checkTimeoutMs = 10_000;

export function connectPostgres(
  section: Readonly<Record<string, PostgresSettings>>,
  { dns, clock }: { readonly dns: DnsClient; readonly clock: Clock },
): PostgresClient {
  const pools = new Map<string, Pool>();
  return {
    async database(name, hasDefaultTls = true) {
      const key = `postgres.${name}`;
      if (!Object.hasOwn(section, name)) throw new ExpectedError(`the environment file has no ${key}`);
      const settings = section[name]!;
      const { url, username, password, maxConnections = defaultMaxConnections } = settings;
      const hosts = postgresHosts(url);
      const files = hasDefaultTls ? tlsInForce(settings, hosts) : settings.tls || undefined;
      const tls = files && (await secureContextOf(files, `${key}.tls`));
      const poolKey = `${name} ${files ? "tls" : "plain"}`;
      const pool =
        pools.get(poolKey) ??
        new Pool({ ...parsePostgresUrl(url)!, user: username!, password, tls, maxConnections, dns, clock });
      pools.set(poolKey, pool);
      return {
        async check() {
          const problem = await withDeadline(clock, checkTimeoutMs, key, (signal) =>
            pool.withPrimaries(signal, async ([primary, ...others]) =>
              others.length > 0
                ? `${others.length + 1} of its hosts are primaries; list the servers of one cluster`
                : whyNoTable(schemaOf(settings), primary!, signal),
            ),
          ).catch((error: unknown) => {
            throw connectionError(error, key, url, defaultTlsAdvice(key, settings, hosts));
          });
          if (problem !== undefined) throw new Refused([`${key}: ${problem}`]);
        },
        table: (owner, schema = schemaOf(settings)) => writesTable(pool, schema, owner),
        tableOwners: (signal) => listOwners(pool, schemaOf(settings), signal),
      };
    },
    close() {
      for (const pool of pools.values()) pool.close();
    },
  };
}

async function secureContextOf(
  files: Exclude<PostgresSettings["tls"], false | undefined>,
  setting: string,
): Promise<SecureContext> {
  const [ca, cert, key] = await Promise.all(
    (["ca", "cert", "key"] as const).map(async (one) => files[one] && readPem(files[one], `${setting}.${one}`)),
  );
  const why = whyUnusable({ ca, cert, key });
  if (why !== undefined) throw new ExpectedError(`${setting} can't be used: ${why}`);
  return createSecureContext({ ca, cert, key });
}

async function whyNoTable(schema: string, connection: Connection, signal: AbortSignal): Promise<string | undefined> {
  const [found] = await connection.query<{ oid: number; role: string; allowed: boolean; version: number }>(
    `SELECT oid, quote_ident(current_user) AS role, current_setting('server_version_num')::int AS version,
       has_schema_privilege(oid, 'CREATE') AND has_schema_privilege(oid, 'USAGE') AS allowed
     FROM pg_namespace WHERE nspname = ${escapeLiteral(schema)}`,
    signal,
  );
  if (!found) return `there is no schema ${schema}; create it, or give another schema`;
  const { oid, role, allowed, version } = found;
  if (!allowed)
    return `${role} may not create tables in schema ${schema}; run GRANT USAGE, CREATE ON SCHEMA ${escapeIdentifier(schema)} TO ${role}`;
  const ofSchema = `oid IN (SELECT pnpubid FROM pg_publication_namespace WHERE pnnspid = ${oid})`;
  const [publication] = await connection.query<{ pubname: string }>(
    `SELECT pubname FROM pg_publication WHERE puballtables OR ${version >= 150_000 ? ofSchema : "false"}`,
    signal,
  );
  return (
    publication &&
    `publication ${publication.pubname} would include the probe's table, which can stop subscribers that don't have it; use another database on the same server`
  );
}

/** Only what may pass by itself is inconclusive, and so tried again. */
function connectionError(error: unknown, key: string, url: string, tlsAdvice: string | undefined): ExpectedError {
  const why = error instanceof DeadlineExceeded ? "no answer" : messageOf(error);
  const remedy = remedyFor(error, key, tlsAdvice);
  const message = `${key} (${url}) can't be used: ${why}`;
  return remedy ? new ExpectedError(`${message}; ${remedy}`) : new ExpectedError(message, exitCodes.inconclusive);
}

function remedyFor(error: unknown, key: string, tlsAdvice = `check ${key}.tls`): string | undefined {
  if (!(error instanceof PostgresRefusal)) return undefined;
  const { code, message } = error;
  // PgBouncer has one code for all its errors.
  if (code === "28P01" || /(password|SASL) authentication failed/.test(message))
    return `check the user and ${key}.password`;
  if (code === "28000") return `check the user, ${key}.tls and the server's pg_hba.conf`;
  if (code === "3D000" || code === "42501") return `check the database in ${key}.url, and the user's rights there`;
  if (code === readOnlyCode) return `give an address that leads to the primary, or all hosts, in ${key}.url`;
  return isOfTls(error) || message.includes("SSL") ? tlsAdvice : undefined;
}
