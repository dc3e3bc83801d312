import { z } from "zod";
import { requestSchema, requestShape } from "../../../../scenarios/traffic.ts";
import { DeadlineExceeded, ExpectedError, listed, Refused, withDeadline } from "../../../core/index.ts";
import {
  defineFault,
  inventoryRules,
  markHeader,
  pickWorkloads,
  workloadSelects,
  workloadTarget,
  type FaultPreflightContext,
  type FaultState,
  type ObserveContext,
} from "../../../kinds/index.ts";
import { trafficRefusals } from "../../../planning/index.ts";
import { codeOf, hostsOfRequest, isDenied, type Sender } from "../../../platform/index.ts";
import {
  alreadyTagged,
  isTaggedBy,
  lateMs,
  lookUntilFound,
  ownershipTagsFor,
  ownRecord,
  removeRuleByHand,
  storedOn,
  taggedRecord,
  undoWithinMs,
  waitUntil,
  webAclRule,
} from "../../../undoing/index.ts";
import { objectName } from "../../undo-records.ts";
import { requireWorkloads } from "../../kubernetes/objects/pods.ts";

/** Stored on the rule itself, so the rule never exists without its marks. */
const left = z.strictObject({ acl: z.string(), id: z.string() });
/** `own` has the name of the rule once it has been, or may have been, added; some journals don't record it. */
const record = z.object({ ...left.shape, own: ownRecord });
type State = z.output<typeof record>;

/** Requests per address of the edge: connections rotate through the addresses, and other clients take turns too. */
const triesForEach = 3;
const perSecond = 40;
/** A rule that was just added, with no response to the call, may not be visible yet. */
const showsWithinMs = 15_000;
/** A firewall refuses at once, so a slower answer is not waited for. */
const refusesWithinMs = 3_000;

/** What matters is how long a new rule takes to apply everywhere. */
export default defineFault({
  name: "edge-rule",
  summary: "adds a firewall rule that blocks firedrill's test requests",
  description: `The rule only blocks requests that carry this run's \`${markHeader}\` header. It has taken effect once those requests are rejected at every IP address of the URL's host. To measure how long that takes, add a \`turned-away\` probe. A run is refused if \`url\` answers 403 without the rule.`,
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
  wording: { clause: "a firewall rule blocked this run's own requests to {targets}" },
  // A rule spreads gradually, and both it and its removal may show up late.
  timeouts: { effectMs: 60_000, undoMs: undoWithinMs + lateMs },

  async prepare({ acl: wanted, url }, { fault, world, refuse, plan }): Promise<State> {
    const waf = await world.waf();
    const acls = await waf.acls();
    const acl = acls.find(({ name }) => name === wanted);
    const names = acls.map(({ name }) => name);
    if (!acl) throw ExpectedError.ofFault(fault, `there is no web ACL ${wanted}; there are ${listed(names, 3)}`);
    const rules = (await waf.rules(acl)) ?? [];
    const tagged = rules.flatMap(({ name, tags }) => alreadyTagged(`rule ${name} of web ACL ${wanted}`, tags) ?? []);
    const demand = {
      who: `fault ${fault}`,
      hosts: hostsOfRequest({ url, proxy: undefined, headers: {} }),
      perSecond,
    };
    for (const why of [...tagged, ...trafficRefusals([demand], world.environment, 0)]) refuse(why);
    plan({ how: `in web ACL ${acl.name}` });
    return { acl: acl.name, id: acl.id, own: [] };
  },
  describe: ({ acl }, { targets }) =>
    `add a rule to web ACL ${acl} that blocks the requests of this run to ${targets.map(({ workload }) => workload).join(", ")} (UpdateWebACL, undone by removing the rule)`,

  async inject(_settings, context) {
    const { fault, lastsMs, state, targets, world, signal, run, save } = context;
    const { acl: name, id } = state;
    await requireWorkloads(targets, world, signal);
    const waf = await world.waf();
    const tags = ownershipTagsFor(fault, lastsMs, { acl: name, id }, context);
    const rule = objectName(fault, context);
    const ids = targets.map((target) => target.id);
    await context.strike(ids, async () => {
      try {
        await waf.addRule({ name, id }, { name: rule, header: markHeader, value: run.id, tags }, signal);
      } catch (error) {
        // Unless AWS rejected the call, the rule may have been added anyway.
        if (!isDenied(error) && !codeOf(error).startsWith("WAF")) await save({ ...state, own: [rule] });
        throw error;
      }
      await save({ ...state, own: [rule] });
    });
  },

  async isActive({ url }, context) {
    const { state, world, run, signal, isUndoing } = context;
    if (isUndoing) {
      const says = `our rule was removed from web ACL ${state.acl} by someone else`;
      return (await ownRules(context)).length > 0 || { active: false, says };
    }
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
      return { active: refused === tries, partly: refused > 0 && refused < tries, says };
    } finally {
      sender.close();
    }
  },

  async undo(_settings, context) {
    const { state, world, clock, signal } = context;
    const { acl: name, id, own } = state;
    const waf = await world.waf();
    // Remove what we added, whether or not it is visible yet.
    const rules = own?.length
      ? own
      : await lookUntilFound(clock, signal, () => ownRules(context), own ? showsWithinMs : lateMs);
    if (rules.length === 0) return `nothing to undo: web ACL ${name} has no rule of this run`;
    const otherwise = `web ACL ${name} still has our rule ${rules.join(", ")}`;
    for (const rule of rules)
      await waitUntil(context, lateMs, otherwise, () => waf.removeRule({ name, id }, rule, signal));
    return `removed our rule from web ACL ${name}`;
  },

  needs: ["kubernetes"],
  permissions: { iam: ["wafv2:GetWebACL", "wafv2:ListWebACLs", "wafv2:UpdateWebACL"], rbac: inventoryRules },
  aws: { namedResources: { types: ["webacl"], names: ({ acl }) => acl } },
  selects: workloadSelects,
  pick: (spec, context) => ({ targets: pickWorkloads(spec, context).map((one) => workloadTarget(one, 0)) }),
  preflight: ({ url }, context) => requireNotRefused(url, context),
  isKnownInactive: true,
  earlyEnd: "reported-late",
  ...taggedRecord(record, [storedOn(webAclRule, left)]),
  claims: ({ acl }) => [`web ACL ${acl}`],
  byHand: ({ acl: name, id }, context) => [
    removeRuleByHand(context.environment, { name, id }, objectName(context.fault, context)),
  ],
});

async function ownRules({ state, fault, run, world, signal }: FaultState<State> & ObserveContext): Promise<string[]> {
  const rules = (await (await world.waf()).rules({ name: state.acl, id: state.id }, signal)) ?? [];
  return rules.flatMap(({ name, tags }) => (isTaggedBy(tags, fault, { run }) ? [name] : []));
}

/** A URL that is refused anyway would pass for the rule's effect. */
async function requireNotRefused(url: string, { world, clock, signal }: FaultPreflightContext): Promise<void> {
  const sender = (await world.http()).sender(
    requestSchema.parse({ url, connection: "close", expect: { status: 403 } }),
  );
  try {
    if (await withDeadline(clock, refusesWithinMs, "the request", (stop) => isRefused(sender, stop), signal))
      throw new Refused(["its url answers 403 without the rule; give one that is served"]);
  } catch (error) {
    if (!(error instanceof DeadlineExceeded)) throw error;
  } finally {
    sender.close();
  }
}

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
