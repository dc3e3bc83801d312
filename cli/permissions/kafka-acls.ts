import type { Environment } from "../../runner/environment/index.ts";
import type { EventRight } from "../../runner/kinds/index.ts";
import { shellWords } from "../terminal/arguments.ts";

export interface Acl {
  readonly resource: "topic" | "group" | "cluster";
  readonly name?: string;
  readonly isPrefix?: true;
  readonly operations: readonly string[];
  /** Only on an optional one. */
  readonly neededFor?: string;
}

export function aclsFor(rights: readonly EventRight[]): Acl[] {
  const needed = [...Map.groupBy(rights, ({ resource, name }) => `${resource} ${name}`).values()].map((some): Acl => {
    const { resource, name } = some[0]!;
    // Kafka has no other patterns than prefixes.
    const [prefix = ""] = name.split("*");
    return {
      resource,
      name: prefix || "*",
      ...(prefix && prefix !== name && { isPrefix: true }),
      operations: [...new Set(some.map(({ operation }) => operation))].sort(),
    };
  });
  return [
    ...needed,
    {
      resource: "topic",
      name: "*",
      operations: ["Describe", "DescribeConfigs"],
      neededFor: "checking that a broker is in sync on all topics, and forecasts",
    },
    { resource: "cluster", operations: ["Describe"], neededFor: "checking, selecting and forecasting the controllers" },
  ];
}

/** @param isAlone otherwise it is all comments, so that `kubectl apply` can read the whole output */
export function aclText(acls: readonly Acl[], { events }: Environment, isAlone: boolean): string {
  const { brokers, sasl, tls } = events!.kafka!;
  const user = sasl?.username ?? (sasl ? "<role>" : tls && tls.cert ? "<subject of the certificate>" : "ANONYMOUS");
  const start = ["kafka-acls.sh", "--bootstrap-server", brokers[0]!, "--add", "--allow-principal", `User:${user}`];
  const lines = acls.flatMap(({ resource, name, isPrefix, operations, neededFor }) => [
    ...(neededFor ? [`# Optional, for ${neededFor}:`] : []),

    shellWords([
      ...start,
      ...operations.flatMap((one) => ["--operation", one]),
      `--${resource}`,
      ...(name === undefined ? [] : [name]),
      ...(isPrefix ? ["--resource-pattern-type", "prefixed"] : []),
    ]).replaceAll(/^/gm, isAlone ? "" : "#   "),
  ]);
  const how =
    sasl?.mechanism === "aws-iam"
      ? "MSK with IAM ignores ACLs: grant the matching kafka-cluster actions instead."
      : "Add --command-config with an administrator's login.";
  return `# Kafka ACLs${isAlone ? "" : ", printed alone by --only kafka"}. ${how}\n${lines.join("\n")}\n`;
}
