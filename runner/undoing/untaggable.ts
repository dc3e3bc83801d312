import { jsonOf, messageOf, outputOf, type Labels, type Word } from "../core/index.ts";
import { z } from "zod";
import { quoted } from "../../scenarios/shell.ts";
import type { Environment } from "../environment/index.ts";
import type { FaultContext, InjectContext } from "../kinds/index.ts";
import {
  anyMember,
  awsCommand,
  codeOf,
  isDenied,
  isNotServed,
  isOwnAlarm,
  readOnlyInWebAcl,
  type WebAcl,
  type World,
  type ZonalShift,
} from "../platform/index.ts";
import { MayNotList } from "./list-readable.ts";
import { ownershipTagKeys } from "./ownership-tags.ts";

/** A resource that can't carry tags, with the ownership tags that are stored for it in another way. */
interface Untaggable {
  readonly id: string;
  readonly name: string;
  readonly tags: Labels;
}

export const etcdAlarm = "etcd-alarm";

const answersWithinMs = 3_000;
const tagsSchema = z.record(z.string(), z.string());

const folderOf = ({ etcd }: Pick<Environment, "etcd">): string => `${etcd?.prefix ?? ""}alarms/`;

/** An alarm can't carry ownership tags, so they are stored in this key. Its id is that of a member, in hexadecimal. */
export function alarmKey(environment: Pick<Environment, "etcd">, id: string): string {
  return `${folderOf(environment)}${id}`;
}

/**
 * Alarms that faults raised and didn't clear: every tagged one, active or not, and every active one that looks like
 * ours, without tags if those are gone.
 *
 * @throws MayNotList
 */
export async function alarmsLeft(world: World): Promise<Omit<Untaggable, "name">[]> {
  const { environment } = world;
  const fleet = await world.etcd();
  const folder = folderOf(environment);
  try {
    const { rows } = await anyMember(fleet, (member) =>
      member.store(folder).range("", "\u{ffff}", {}, answersWithinMs),
    );
    const marked = rows.map(([id, value]) => ({ id, tags: tagsIn(value) }));
    const standing = (await anyMember(fleet, (member) => member.alarms(answersWithinMs))).filter(isOwnAlarm);
    return [
      ...marked,
      ...standing
        .filter(({ memberId }) => !marked.some(({ id }) => id === memberId))
        .map(({ memberId }) => ({ id: memberId, tags: {} })),
    ];
  } catch (error) {
    if (/permission denied/.test(String(error))) throw new MayNotList(messageOf(error));
    throw error;
  }
}

function tagsIn(value: string): Labels {
  return tagsSchema.safeParse(jsonOf(value)).data ?? {};
}

export const webAclRule = "web-acl-rule";

/** The id of a rule joins its web ACL's name and id with the rule's name. */
const ruleId = ({ name, id }: WebAcl, rule: string): string => [name, id, rule].join("/");

export function ruleAt(path: string): { readonly acl: WebAcl; readonly rule: string } {
  const [name = "", acl = "", rule = ""] = path.split("/");
  return { acl: { name, id: acl }, rule };
}

/** All rules of all web ACLs. @throws MayNotList */
export async function rulesOfWebAcls(world: World): Promise<Untaggable[]> {
  try {
    const waf = await world.waf();
    const acls = await waf.acls();
    const rules = await Promise.all(
      acls.map(async (acl) =>
        ((await waf.rules(acl)) ?? []).map(({ name, tags }) => ({
          id: ruleId(acl, name),
          name: `${acl.name}/${name}`,
          tags,
        })),
      ),
    );
    return rules.flat();
  } catch (error) {
    if (isDenied(error)) throw new MayNotList(messageOf(error));
    if (isNotServed(error)) return [];
    throw error;
  }
}

/** The command to remove a rule from its web ACL by hand. AWS requires everything that stays to be sent again. */
export function removeRuleByHand(environment: Environment, { name, id }: WebAcl, rule: string): string {
  const acl = awsCommand(
    environment,
    "wafv2",
    "get-web-acl",
    "--name",
    name,
    "--scope",
    "REGIONAL",
    "--id",
    id,
    "--output",
    "json",
  );
  const without = readOnlyInWebAcl.map((key) => `.${key}`).join(", ");
  const rest = `{Scope: "REGIONAL", LockToken} + .WebACL | del(${without}) | del(.[] | select(. == "")) | .Rules |= map(select(.Name != ${JSON.stringify(rule)}))`;
  // Other rules' search strings must be sent back unchanged. Version 1 of the CLI would encode them twice; it doesn't
  // know this flag, so it refuses.
  return awsCommand(
    environment,
    "wafv2",
    "update-web-acl",
    "--cli-binary-format",
    "base64",
    "--cli-input-json",
    outputOf(`${acl} | jq ${quoted(rest)}`),
  );
}

// Not a kind: the type of the resource.
export const zonalShift = "zonal-shift";

/** AWS's limit for a comment, in characters. */
const longestComment = 128;

/**
 * The comment that ties a shift to a run: a shift can carry nothing else. Names that don't fit are truncated; a shift
 * whose comment is then unreadable still expires by itself.
 */
export function shiftComment(
  fault: string,
  { run, world, kind }: Pick<InjectContext, "run" | "world" | "kind">,
): string {
  return [beginOf(fault, { run }), encodeURIComponent(world.environment.name), kind, run.drill]
    .join(" ")
    .slice(0, longestComment);
}

const beginOf = (fault: string, { run }: Pick<FaultContext, "run">): string => `firedrill ${run.id} ${fault}`;

/** Whether a shift was started by this fault of this run. */
export function isShiftOf(
  { comment }: Pick<ZonalShift, "comment">,
  fault: string,
  context: Pick<FaultContext, "run">,
): boolean {
  return comment.startsWith(`${beginOf(fault, context)} `);
}

/** The tags that a shift would have if AWS let it have any. */
export function tagsOfShift({ comment, startedAt, endsAt, resource }: ZonalShift): Readonly<Record<string, string>> {
  const [, run, fault, environment, kind, drill] = /^firedrill (\S+) (\S+) (\S+) (\S+) (\S+)$/.exec(comment) ?? [];
  if (run === undefined)
    return comment.startsWith("firedrill ") ? { [ownershipTagKeys.run]: comment.split(" ")[1]! } : {};
  return {
    [ownershipTagKeys.run]: run,
    [ownershipTagKeys.drill]: drill!,
    [ownershipTagKeys.fault]: fault!,
    [ownershipTagKeys.expires]: endsAt,
    [ownershipTagKeys.undo]: JSON.stringify({
      v: 1,
      kind,
      environment: decodeURIComponent(environment!),
      since: startedAt,
      left: { balancer: resource },
    }),
  };
}

/** All active shifts. @throws MayNotList */
export async function activeShifts(world: World): Promise<Untaggable[]> {
  try {
    const shifts = await (await world.zonalShift()).active();
    return shifts.map((shift) => ({
      id: shift.id,
      name: `${shiftedResource(shift.resource).name} away from ${shift.awayFrom}`,
      tags: tagsOfShift(shift),
    }));
  } catch (error) {
    if (isDenied(error)) throw new MayNotList(messageOf(error));
    if (isNotServed(error) || codeOf(error).includes("NotFound")) return [];
    throw error;
  }
}

/** What an ARN names: the load balancer `edge`, for `arn:…:loadbalancer/app/edge/50dc6c495c0c9188`. */
export function shiftedResource(arn: string): { kind: "load-balancer" | "group" | "eks-cluster"; name: string } {
  const service = arn.split(":")[2];
  const name = arn.slice(arn.indexOf("/") + 1);
  if (service === "autoscaling") return { kind: "group", name };
  return service === "eks"
    ? { kind: "eks-cluster", name }
    : { kind: "load-balancer", name: arn.split("/").at(-2) ?? arn };
}

/** The command to move the traffic back by hand. */
export function cancelShiftByHand(environment: Environment, id: Word): string {
  return awsCommand(environment, "arc-zonal-shift", "cancel-zonal-shift", "--zonal-shift-id", id);
}
