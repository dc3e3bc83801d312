/** The consent to permanent damage: `allowLoss` in the environment file. */
import { stringify } from "yaml";
import { z } from "zod";
import { writtenIn } from "../../scenarios/schema.ts";
import { matchesPattern, type Damage } from "../core/index.ts";
import { keys } from "./keys.ts";

export const allowLossSchema = z
  .array(
    // A `*` can't stand for the type of loss, or the consent would name nothing.
    z.string().regex(/^[a-z][a-z\d-]*(?:\/[^\s,]+)?$/, {
      error: "give a name that the plan shows, such as etcd-history or topic/orders; * may only follow the /",
    }),
  )
  .optional()
  .describe(
    "What drills may destroy for good, by the names that the plan shows, such as `etcd-history`; after a `/`, `*` matches any text. By default nothing",
  )
  .register(keys, { is: "plain" });

interface Consent {
  readonly name: string;
  readonly limits: object;
  readonly allowLoss?: readonly string[] | undefined;
  readonly etcd?: { readonly allowCompaction?: boolean | undefined } | undefined;
}

/** The loss of etcd's old revisions, which `etcd.allowCompaction` allows too. */
export const etcdHistory = "etcd-history";

export function allowsLoss({ allowLoss = [], etcd }: Consent, { loss }: Pick<Damage, "loss">): boolean {
  return (loss === etcdHistory && etcd?.allowCompaction === true) || allowLoss.some((one) => matchesPattern(loss, one));
}

/** How to allow all of this damage, with the whole line to write: `put this line into staging.yaml: allowLoss: […]`. */
export function howToAllowLoss(environment: Consent, damage: readonly Damage[]): string {
  const missing = damage.filter((one) => !allowsLoss(environment, one)).map(({ loss }) => loss);
  const names = new Set([...(environment.allowLoss ?? []), ...missing]);
  const file = writtenIn(environment.limits) ?? `the file of environment ${environment.name}`;
  const list = stringify([...names], { collectionStyle: "flow", flowCollectionPadding: false, lineWidth: 0 });
  return `put this line into ${file}: allowLoss: ${list.trimEnd()}`;
}
