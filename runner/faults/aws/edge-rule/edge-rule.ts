import { z } from "zod";
import { requestSchema, requestShape } from "../../../../scenarios/traffic.ts";
import { ExpectedError, listed } from "../../../core/index.ts";
import {
  defineFault,
  inventoryRules,
  markHeader,
  pickWorkloads,
  workloadSelects,
  workloadTarget,
} from "../../../kinds/index.ts";
import { trafficRefusals } from "../../../planning/index.ts";
import { codeOf, hostsOfRequest, isDenied, type Sender } from "../../../platform/index.ts";
import {
  alreadyTagged,
  isTaggedBy,
  lateMs,
  lookUntilFound,
  ownershipTagsFor,
  readLeft,
  removeRuleByHand,
  ruleAt,
  undoWithinMs,
  waitUntil,
  webAclRule,
} from "../../../undoing/index.ts";
import { objectName } from "../../undo-records.ts";
import { requireWorkloads } from "../../kubernetes/objects/pods.ts";

/** Stored on the rule itself, so the rule never exists without its marks. */
const left = z.strictObject({ acl: z.string(), id: z.string() });
const record = left.extend({
  fault: z.string(),
  lastsMs: z.number(),
  /** The name of the rule once it has been, or may have been, added; absent from journals that don't record it. */
  own: z.array(z.string()).optional(),
});
const settingsSchema = z.object({ url: z.string() });

/** Requests per address of the edge: connections rotate through the addresses, and other clients take turns too. */
const triesForEach = 3;
const perSecond = 40;
/** A rule that was just added, with no response to the call, may not be visible yet. */
const showsWithinMs = 15_000;

/** What matters is how long a new rule takes to apply everywhere. */
export default defineFault<{ acl: string; url: string }>({
  summary: "adds a firewall rule against the drill's own requests",
  description: `The rule only blocks requests that carry this run's \`${markHeader}\` header. It has taken effect once every address of \`url\` rejects them; the \`turned-away\` probe measures how long that takes.`,
  undoneBy: "removing the rule",
  example: {
    acl: "shop",
    url: "http://shop.example.com/",
    for: "2m",
    select: { namespace: "shop", owner: "deployment/web" },
  },
  schema: z.strictObject({
    acl: z.string().min(1).describe("The name of the AWS WAF web ACL that protects the load balancer"),
    url: requestShape.url.describe(
      "The URL requested through the load balancer to check that the rule applies. Its host must be listed in `traffic.hosts` of the environment",
    ),
  }),
  selects: workloadSelects,
  needs: ["kubernetes"],
  permissions: { iam: ["wafv2:GetWebACL", "wafv2:ListWebACLs", "wafv2:UpdateWebACL"], rbac: inventoryRules },
  aws: { namedResources: { types: ["webacl"], names: ({ acl }) => acl } },
  traits: { wording: { clause: "a blocking rule was added to the firewall" } },

  async plan(spec, context) {
    const { world } = context;
    const picked = pickWorkloads(spec, context);
    const waf = await world.waf();
    const acls = await waf.acls();
    const acl = acls.find(({ name }) => name === spec.acl);
    if (!acl)
      throw new ExpectedError(
        `fault ${spec.id}: there is no web ACL ${spec.acl}; there are ${listed(
          acls.map(({ name }) => name),
          3,
        )}`,
      );
    const rules = (await waf.rules(acl)) ?? [];
    const demand = {
      who: `fault ${spec.id}`,
      hosts: hostsOfRequest({ url: spec.url, proxy: undefined, headers: {} }),
      perSecond,
    };
    return {
      targets: picked.map((one) => ({ ...workloadTarget(one, 0), survives: true as const })),
      says: `add a rule to web ACL ${acl.name} that blocks the requests of this run to ${picked.map(({ ref }) => ref).join(", ")} (UpdateWebACL, undone by removing the rule)`,
      undo: { fault: spec.id, lastsMs: context.lastsMs, acl: acl.name, id: acl.id, own: [] },
      // A rule spreads gradually, and how long that takes is what a drill measures.
      effectWithinMs: 60_000,
      settings: { url: spec.url },
      objections: [
        ...rules.flatMap(({ name, tags }) => alreadyTagged(`rule ${name} of web ACL ${acl.name}`, tags) ?? []),
        ...trafficRefusals([demand], world.environment, 0),
      ],
    };
  },

  claims: (undoRecord) => [`web ACL ${record.parse(undoRecord).acl}`],

  async inject({ undo, targets }, context) {
    const planned = record.parse(undo);
    const { fault, lastsMs, acl: name, id } = planned;
    const { world, signal, run } = context;
    await requireWorkloads(targets, world, signal);
    const waf = await world.waf();
    const tags = ownershipTagsFor(fault, lastsMs, { acl: name, id }, context);
    const rule = objectName(fault, context);
    const added = { ...planned, own: [rule] };
    try {
      await context.strike(
        targets.map((target) => target.id),
        () => waf.addRule({ name, id }, { name: rule, header: markHeader, value: run.id, tags }, signal),
      );
    } catch (error) {
      // Unless AWS rejected the call, the rule may have been added anyway.
      if (!isDenied(error) && !codeOf(error).startsWith("WAF")) await context.amend(added);
      throw error;
    }
    await context.amend(added);
  },

  async observe({ targets, settings }, { world, run, signal }) {
    const { url } = settingsSchema.parse(settings);
    const { hostname } = new URL(url);
    const addresses = await (await world.dns()).addresses(hostname, signal);
    const tries = triesForEach * Math.max(1, addresses.length);
    const sender = (await world.http()).sender(
      requestSchema.parse({ url, headers: { [markHeader]: run.id }, connection: "close", expect: { status: 403 } }),
    );
    try {
      const refused = (await Promise.all(Array.from({ length: tries }, () => isRefused(sender, signal)))).filter(
        Boolean,
      ).length;
      const says = `${refused} of ${tries} marked requests to ${hostname} are refused`;
      return targets.map(({ id }) => ({ id, took: refused === tries, inForce: refused > 0, says }));
    } finally {
      sender.close();
    }
  },

  // Both the rule and its removal may show up late.
  undoWithinMs: undoWithinMs + lateMs,
  async undo(undoRecord, context) {
    const { fault, acl: name, id, own } = record.parse(undoRecord);
    const { world, clock, signal } = context;
    const waf = await world.waf();
    const ours = async (): Promise<string[]> =>
      ((await waf.rules({ name, id }, signal)) ?? []).flatMap((rule) =>
        isTaggedBy(rule.tags, fault, context) ? [rule.name] : [],
      );
    // Remove what we added, whether or not it is visible yet.
    const rules = own && own.length > 0 ? own : await lookUntilFound(clock, signal, ours, own ? showsWithinMs : lateMs);
    if (own && own.length > 0 && (await ours()).length === 0)
      context.hadEnded?.(`our rule was removed from web ACL ${name} by someone else`, { reportedLate: true });
    if (rules.length === 0) return `nothing to undo: web ACL ${name} has no rule of this run`;
    const otherwise = `web ACL ${name} still has our rule ${rules.join(", ")}`;
    for (const rule of rules)
      await waitUntil(context, lateMs, otherwise, () => waf.removeRule({ name, id }, rule, signal));
    await waitUntil(context, lateMs, otherwise, async () => (await ours()).length === 0);
    return `removed our rule from web ACL ${name}`;
  },

  fromTags(fault, things) {
    const [found] = readLeft(things, webAclRule, left);
    return { fault, lastsMs: 0, ...(found?.left ?? ruleAt("").acl) };
  },

  byHand(undoRecord, environment, run) {
    const { fault, acl: name, id } = record.parse(undoRecord);
    return [removeRuleByHand(environment, { name, id }, objectName(fault, { run }))];
  },
});

/** A request with no answer by the deadline does not count as refused. */
function isRefused(sender: Sender, signal: AbortSignal): Promise<boolean> {
  return new Promise((resolve, reject) => {
    let cancel = (): void => {};
    const giveUp = (): void => {
      cancel();
      resolve(false);
    };
    signal.addEventListener("abort", giveUp, { once: true });
    cancel = sender.send((outcome) => {
      signal.removeEventListener("abort", giveUp);
      Promise.resolve(outcome).then((what) => resolve(what === "ok"), reject);
    });
  });
}
