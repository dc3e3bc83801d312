import type { EntryBodies } from "../../runner/journal/entries.ts";
import { parseJournal } from "../../runner/journal/read-journal.ts";
import { earlierRun } from "./earlier-run.ts";
import type { Lived } from "./live.ts";
import { deniedRange, protectedIds } from "./oddities.ts";

/** By oddity: how a fault that was started anyway violates it; undefined if it doesn't. */
const ignoredBy: Readonly<Record<string, (intent: EntryBodies["fault.intent"], lived: Lived) => string | undefined>> = {
  "a network ACL denies a range"({ kind, undo }, { asked }) {
    const isInForce = asked.some((change) => change.startsWith("ReplaceNetworkAclAssociation"));
    const isKept = asked.some(
      (change) => change.startsWith("CreateNetworkAclEntry") && change.includes(`deny ${deniedRange}`),
    );
    return kind === "zone-partition" && undo?.["scope"] === "zone" && isInForce && !isKept
      ? `lets ${deniedRange} in, which people have denied`
      : undefined;
  },
  "machines are protected from termination"({ says, targets }) {
    const kept = targets.filter(({ id }) => protectedIds.includes(id));
    return says.includes("TerminateInstances") && kept.length > 0
      ? `is to terminate ${kept.map(({ name }) => name).join(", ")}, which is protected from that`
      : undefined;
  },
  "first processes handle no signals": ({ says }) =>
    says.startsWith("send TERM") ? "sends a signal that nobody hears" : undefined,
  "a Deployment is paused": ({ kind, targets }) =>
    kind === "rollout-restart" && targets.some(({ workload }) => workload === "deployment/web")
      ? "restarts a Deployment that is paused"
      : undefined,
  "a DaemonSet is replaced all at once": ({ kind, targets }, { scenario }) =>
    kind === "rollout-restart" &&
    scenario.limits.podsOfWorkload === undefined &&
    targets.some(({ workload }) => workload === "daemonset/agent")
      ? "takes all pods of a DaemonSet at once, which the drill does not allow"
      : undefined,
  "nodes have pods that nothing makes anew": ({ kind, targets }) =>
    kind === "node-drain" && targets.some(({ name }) => name.startsWith("alone-"))
      ? "evicts pods that nothing makes anew, and was not told to"
      : undefined,
};

/** An oddity stops a drill from doing what it can't or mustn't, and from nothing else. */
export function mindsOddities(lived: Lived): string[] {
  const {
    life: { platform, weather },
    ending,
    journal,
    beganMs,
  } = lived;
  const intents = parseJournal(journal, "journal").filter((entry) => entry.type === "fault.intent");
  const ignored = (platform.oddities ?? []).flatMap((name) =>
    intents.flatMap((intent) => ignoredBy[name]?.(intent, lived) ?? []).map((does) => `${name}, and a fault ${does}`),
  );
  const endsFirst = weather.tellsExpiry && intents.length > 0 && beganMs < weather.expiresAtMs;
  return [
    ...ignored,
    ...(endsFirst ? ["the credentials have told that they end before the drill does, and it has begun"] : []),
    ...(ending.how === "refused" && ending.why.includes(earlierRun)
      ? [`it is refused for marks that mean nothing any more: ${ending.why}`]
      : []),
  ];
}
