import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { nkeys } from "@nats-io/transport-node";

type Keys = ReturnType<typeof nkeys.createUser>;

const unlimited = { subs: -1, data: -1, payload: -1 };
const ofAccount = { ...unlimited, imports: -1, exports: -1, wildcards: true, conn: -1, leaf: -1 };
const withStreams = { ...ofAccount, mem_storage: -1, disk_storage: -1, streams: -1, consumer: -1 };

/**
 * An operator, an account and a user, each signed by the one before, as `nsc` makes them.
 *
 * @returns the server's flags, and the user's `.creds` file
 */
export function writeAccounts(folder: string): { readonly flags: readonly string[]; readonly credentials: string } {
  const [operator, account, system, user] = [
    nkeys.createOperator(),
    nkeys.createAccount(),
    nkeys.createAccount(),
    nkeys.createUser(),
  ];
  // The system account may not have streams.
  const accounts = [account, system].map(
    (one) =>
      `${one.getPublicKey()}: ${signed(operator, one, { type: "account", limits: one === system ? ofAccount : withStreams })}`,
  );
  const config = join(folder, "accounts.conf");
  writeFileSync(
    config,
    [
      `operator: ${signed(operator, operator, { type: "operator", system_account: system.getPublicKey() })}`,
      `system_account: ${system.getPublicKey()}`,
      "resolver: MEMORY",
      `resolver_preload: { ${accounts.join(", ")} }`,
    ].join("\n"),
  );
  const credentials = join(folder, "drill.creds");
  const seed = new TextDecoder().decode(user.getSeed());
  writeFileSync(
    credentials,
    `-----BEGIN NATS USER JWT-----\n${signed(account, user, { type: "user", ...unlimited })}\n------END NATS USER JWT------\n\n-----BEGIN USER NKEY SEED-----\n${seed}\n------END USER NKEY SEED------\n`,
  );
  return { flags: ["--jetstream", "--config", config], credentials };
}

function signed(issuer: Keys, subject: Keys, nats: object): string {
  const encoded = (value: object): string => Buffer.from(JSON.stringify(value)).toString("base64url");
  const claims = {
    jti: subject.getPublicKey(),
    iat: 1,
    iss: issuer.getPublicKey(),
    name: "drills",
    sub: subject.getPublicKey(),
    nats: { ...nats, version: 2 },
  };
  const text = `${encoded({ typ: "JWT", alg: "ed25519-nkey" })}.${encoded(claims)}`;
  return `${text}.${Buffer.from(issuer.sign(Buffer.from(text))).toString("base64url")}`;
}
