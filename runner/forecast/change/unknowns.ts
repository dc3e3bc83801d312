import { count, listed } from "../../core/index.ts";
import { optionalParts } from "../compare.ts";
import type { Places } from "../places.ts";
import { identify } from "../risk.ts";
import { parts } from "../snapshot.ts";
import { doubtAbout, type Forecasts, type Pair } from "./afterwards.ts";
import { finding, indexBy, type ChangeFinding } from "./finding.ts";
import type { Overlay, Unknown } from "./overlay.ts";

const reasons: Readonly<Record<Unknown["reason"], string>> = {
  "known-after-apply": "has values that are known only after apply",
  sensitive: "changes sensitive values",
  "not-understood": "changes in a way that firedrill doesn't understand",
  "not-on-platform": "was not found on this platform",
  "not-compared": "may have changed",
  undetermined: "has an effect that can't be determined in advance",
};

function describe({ reason, source: { action } }: Unknown): string {
  if (!action || (action === "update" && (reason === "not-understood" || reason === "sensitive")))
    return reasons[reason];
  return `is ${action}d, ${reason === "not-understood" ? "with effects that firedrill doesn't know" : `and ${reasons[reason]}`}`;
}

/** Everything that keeps a change from being called safe, although it isn't known to do harm. */
export function unknownsOf(
  overlay: Overlay,
  forecasts: Forecasts,
  pairs: readonly Pair[],
  places: Places,
): ChangeFinding[] {
  return [
    ...unreadParts(forecasts),
    ...uncertainServices(forecasts, pairs),
    ...unjudgedMachines(overlay, forecasts, places),
    ...unknownResources(overlay.unknowns.filter(({ reason }) => reason !== "not-compared")),
    ...notCompared(overlay.unknowns.filter(({ reason }) => reason === "not-compared")),
  ];
}

function unknownResources(unknowns: readonly Unknown[]): ChangeFinding[] {
  return [...Map.groupBy(unknowns, ({ reason, source }) => `${reason} ${source.address}`).values()].map((same) => {
    const { reason, source } = same[0]!;
    const attributes = [...new Set(same.flatMap((one) => one.attributes))];
    const details = [...new Set(same.flatMap(({ detail }) => detail ?? []))].map((detail) => `; ${detail}`);
    const description = `${describe(same[0]!)}${attributes.length > 0 ? `: ${listed(attributes, 6)}` : ""}${details.join("")}`;
    const services = [...new Set(same.flatMap((one) => one.services))];
    return finding(identify(reason, source.address), `${source.address} ${description}`, [{ source, description }], {
      ...(services.length > 0 ? { leads: `It may affect ${listed(services, 4)}.` } : { severity: "low" }),
      restatesCause: true,
    });
  });
}

function notCompared(unknowns: readonly Unknown[]): ChangeFinding[] {
  if (unknowns.length === 0) return [];
  const causes = unknowns.map(({ source, reason }) => ({ source, description: reasons[reason] }));
  const says = `${count(causes.length, "object")} can't be compared with the platform`;
  const fix = "Give the old manifests with --previous.";
  return [finding(identify("not-compared", "manifests"), says, causes, { fix })];
}

function unreadParts({ before: { unread } }: Forecasts): ChangeFinding[] {
  return parts
    .filter((part) => unread[part] !== undefined && part !== "certificates" && !optionalParts.includes(part))
    .map((part) => finding(identify("unread", part), `${part} could not be read: ${unread[part]}`, []));
}

/** A doubt that was there before only counts if the change touches that service. */
function uncertainServices({ editsOf }: Forecasts, pairs: readonly Pair[]): ChangeFinding[] {
  return pairs.flatMap(({ old, now }) => {
    const doubt = now && doubtAbout(now);
    if (!now || doubt === undefined) return [];
    const causes = editsOf(now.id);
    const isNew = !old || doubtAbout(old) === undefined;
    if (!isNew && (causes.length === 0 || (now.unknown ?? now.incomplete) === undefined)) return [];
    return [
      finding(identify("uncertain", now.id), `It is not known what takes ${now.name} down after this change`, causes, {
        service: now.id,
        leads: `That is because ${doubt}.`,
      }),
    ];
  });
}

/** Machines that are stopped or removed, and may run anything. */
function unjudgedMachines(
  { after, disruptions }: Overlay,
  { before, editsOf }: Forecasts,
  { byKey }: Places,
): ChangeFinding[] {
  const unjudged = new Set(before.unjudged);
  const kept = new Set(after.machines.map(({ id }) => id));
  const disrupted = indexBy(disruptions, ({ machines }) => (machines?.count ? machines.ids : []));
  return [...byKey]
    .filter(([id, { name }]) => unjudged.has(name) && (disrupted.has(id) || !kept.has(id)))
    .map(([id, { name }]) =>
      finding(
        identify("unjudged", name),
        `It is not known what runs on machine ${name}`,
        disrupted.get(id) ?? editsOf(id, name),
      ),
    );
}
