import { formatDuration, parseDuration } from "./duration.ts";
import { describe } from "./problem.ts";
import { suggest } from "./nearest.ts";
import { isMapping, pathText, type Path, type Report } from "./yaml-tree.ts";
import { checkOnceProbes } from "./once.ts";
import { isWall } from "./values.ts";
import { kindNamed, repeatOf, type Vocabulary } from "./schema.ts";
import { formDefinitions, sloForms } from "./slo-forms.ts";

/** Works on the unvalidated drill, so that all problems are reported at once; wrong shapes are left to the schema. */
export function checkReferences(drill: Record<string, unknown>, report: Report, vocabulary: Vocabulary): void {
  const faults = mappings(drill.faults);
  const responses = mappings(drill.respond);
  const slos = mappings(drill.slos);
  const probes = isMapping(drill.probes) ? Object.keys(drill.probes) : undefined;
  const ids = faults.flatMap(([, fault]) => (typeof fault.id === "string" ? [fault.id] : []));

  const mustBe = (known: readonly string[] | undefined, what: string, path: Path, name: unknown): void => {
    if (typeof name !== "string" || !known || known.includes(name)) return;
    report(path, "value", `${pathText(path)} is ${describe(name)}; ${suggest(name, known, what)}`);
  };
  const mustBeInjected = (path: Path, id: unknown): void => {
    mustBe(ids, "faults", path, id);
    if (id !== undefined && faults.some(([, fault]) => fault.id === id && fault.optional === true))
      report(
        path,
        "value",
        `${pathText(path)} is ${describe(id)}, which may be left out; name a fault that is not optional`,
      );
  };
  for (const [index, slo] of slos) {
    mustBe(probes, "probes", ["slos", index, "probe"], slo.probe);
    mustBe(ids, "faults", ["slos", index, "from"], slo.from);
    mustBe(ids, "faults", ["slos", index, "exercises"], slo.exercises);
    const probe = isMapping(drill.probes) ? drill.probes[String(slo.probe)] : undefined;
    if (slo.observers !== undefined && isMapping(probe) && probe.observers === undefined)
      report(
        ["slos", index, "observers"],
        "key",
        `slos[${index}].observers needs a probe with observers, and ${String(slo.probe)} has none; give it some, such as observers: each-zone`,
      );
  }
  // Walls are defined by the environment, so they can't be checked here.
  for (const [index, { probe }] of mappings(drill.abort))
    if (!isWall(probe)) mustBe(probes, "probes", ["abort", index, "probe"], probe);
  for (const [index, fault] of faults) mustBeInjected(["faults", index, "after"], fault.after);
  for (const [index, response] of responses) mustBeInjected(["respond", index, "after"], response.after);
  const objectives = slos.flatMap(([, slo]) => (typeof slo.name === "string" ? [slo.name] : []));
  for (const [index, { slo, undo }] of mappings(drill.failsWhen)) {
    for (const name of [slo].flat()) mustBe(objectives, "SLOs", ["failsWhen", index, "slo"], name);
    mustBe(ids, "faults", ["failsWhen", index, "undo"], undo);
  }

  for (const [index, fault] of faults)
    for (const key of ["minDuration", "maxDuration"])
      if (fault.for !== undefined && fault[key] !== undefined)
        report(["faults", index, key], "key", `faults[${index}] has both for and ${key}; keep one of them`);
  for (const [index, { kind, probe }] of faults) {
    if (!kindNamed(vocabulary.faults, kind)?.raisesLoad) continue;
    const path = ["faults", index, "probe"];
    mustBe(probes, "probes", path, probe);
    const why = isMapping(drill.probes) && whyNoSurge(drill.probes[String(probe)], vocabulary);
    if (why) report(path, "value", `${pathText(path)} is ${describe(probe)}, ${why}`);
  }

  mustDiffer(faults, "faults", "id", report);
  mustDiffer(slos, "slos", "name", report);
  checkResponses(responses, faults, report);
  checkOrder(faults, report);
  checkRepeats({ faults, responses, slos }, report, vocabulary);
  checkOnceProbes(drill, report);
  checkObserving(drill, slos, report);
  checkTimes(drill, slos, report);
  checkRecords(drill, slos, report, vocabulary);
  checkAlerts(drill, slos, report, vocabulary);
}

type Entry = readonly [index: number, entry: Record<string, unknown>];

function mappings(list: unknown): Entry[] {
  return Array.isArray(list)
    ? [...list.entries()].filter((entry): entry is [number, Record<string, unknown>] => isMapping(entry[1]))
    : [];
}

function whyNoSurge(probe: unknown, { probes }: Vocabulary): string | undefined {
  if (!isMapping(probe)) return undefined;
  if (probe.optional === true) return "which may be left out; name a probe that is not optional";
  const able = Object.keys(probes).filter((name) => probes[name]!.canSurge);
  return able.includes(String(probe.kind))
    ? undefined
    : `whose rate can't rise; name a probe of kind ${able.join(" or ")}`;
}

function mustDiffer(entries: readonly Entry[], list: string, key: string, report: Report): void {
  const seen = new Map<unknown, number>();
  for (const [index, entry] of entries) {
    const name = entry[key];
    const first = seen.get(name);
    if (typeof name !== "string") continue;
    if (first === undefined) seen.set(name, index);
    else
      report(
        [list, index, key],
        "value",
        `${pathText([list, index, key])} is ${describe(name)}, the same as ${list}[${first}].${key}; give another`,
      );
  }
}

/** A response after its fault has ended proves nothing, and ids must be unique across faults and responses. */
function checkResponses(responses: readonly Entry[], faults: readonly Entry[], report: Report): void {
  mustDiffer(responses, "respond", "id", report);
  for (const [index, { id, after, at }] of responses) {
    const same = faults.find(([, fault]) => typeof id === "string" && fault.id === id);
    if (same)
      report(
        ["respond", index, "id"],
        "value",
        `respond[${index}].id is ${describe(id)}, the same as faults[${same[0]}].id; give another`,
      );
    const fault = faults.find((one) => one[1].id === after)?.[1];
    const [atMs = 0, lastsMs = Infinity] = [durationOf(at), durationOf(fault?.for)];
    if (atMs >= lastsMs)
      report(
        ["respond", index, "at"],
        "value",
        `respond[${index}].at is ${formatDuration(atMs)}, and fault ${String(after)} is undone after ${formatDuration(lastsMs)}; respond earlier, or let the fault last longer`,
      );
  }
}

function checkOrder(faults: readonly Entry[], report: Report): void {
  const afters = new Map(faults.map(([, fault]) => [fault.id, fault.after]));
  const told = new Set<unknown>();
  for (const [index, { id }] of faults) {
    const trail: unknown[] = [];
    for (let next: unknown = id; typeof next === "string" && !trail.includes(next); next = afters.get(next))
      trail.push(next);
    const closes = trail.length > 0 && afters.get(trail.at(-1)) === id;
    if (!closes || told.has(id)) continue;
    for (const member of trail) told.add(member);
    const path = ["faults", index, "after"];
    report(
      path,
      "value",
      `${pathText(path)} forms a cycle, ${[...trail, id].join(" after ")}; start one of them with at`,
    );
  }
}

/** What a fault that repeats can't have, and what to do instead. */
const notWithRepeat = {
  rolling: "keep one of them",
  after: "start it with at",
  overlaps: "leave it out, as repeats may pick the same targets anyway",
  minDuration: "give for",
} as const;

/** Repeats take turns, so nothing can count from a single injection of theirs. */
function checkRepeats(
  { faults, responses, slos }: Readonly<Record<"faults" | "responses" | "slos", readonly Entry[]>>,
  report: Report,
  vocabulary: Vocabulary,
): void {
  const repeating = faults.filter(
    ([, fault]) => repeatOf(fault, kindNamed(vocabulary.faults, fault.kind)) !== undefined,
  );
  const refuse = (path: Path, why: string): void => report(path, "key", `${pathText(path)} ${why}`);
  for (const [index, fault] of repeating) {
    for (const [key, remedy] of Object.entries(notWithRepeat))
      if (fault[key] !== undefined) refuse(["faults", index, key], `doesn't work with repeat; ${remedy}`);
    if (fault.comesBack === false)
      refuse(["faults", index, "comesBack"], "doesn't work with repeat, which waits for every target; leave it out");
  }
  const mustNotRepeat = (path: Path, id: unknown): void => {
    if (id !== undefined && repeating.some(([, fault]) => fault.id === id))
      report(path, "value", `${pathText(path)} is ${describe(id)}, which repeats; name a fault that is injected once`);
  };
  for (const [index, { after }] of faults) mustNotRepeat(["faults", index, "after"], after);
  for (const [index, { after }] of responses) mustNotRepeat(["respond", index, "after"], after);
  for (const [index, { exercises, firesWithin, from }] of slos) {
    mustNotRepeat(["slos", index, "exercises"], exercises);
    if (firesWithin === undefined || repeating.length === 0) continue;
    mustNotRepeat(["slos", index, "from"], from);
    if (from === undefined)
      refuse(["slos", index, "firesWithin"], "can't time repeats; name a fault that is injected once with from");
  }
}

/** A drill without faults must say how long to observe, and none of its SLOs can count from a fault. */
function checkObserving({ faults, observe }: Record<string, unknown>, slos: readonly Entry[], report: Report): void {
  if (!Array.isArray(faults)) return;
  if (faults.length > 0) {
    if (observe !== undefined)
      report(
        ["observe"],
        "key",
        "observe only works with faults: []; leave it out, as a drill with faults ends by itself",
      );
    return;
  }
  if (observe === undefined)
    report(
      ["faults"],
      "value",
      "faults is empty; give at least one, or say how long to measure what others change, such as observe: 1h",
    );
  for (const [index, { recoversWithin, during }] of slos) {
    if (recoversWithin !== undefined)
      report(
        ["slos", index, "recoversWithin"],
        "key",
        `slos[${index}].recoversWithin counts from a fault, and there is none; give longestOutage`,
      );
    if (during !== undefined && during !== "all")
      report(
        ["slos", index, "during"],
        "key",
        `slos[${index}].during only applies to a drill with faults, and this one has none; leave it out`,
      );
  }
}

function checkTimes(drill: Record<string, unknown>, slos: readonly Entry[], report: Report): void {
  const timeoutMs = isMapping(drill.recovery) ? durationOf(drill.recovery.timeout) : undefined;
  for (const [index, slo] of slos) {
    const withinMs = durationOf(slo.recoversWithin);
    if (withinMs === undefined || timeoutMs === undefined || withinMs <= timeoutMs) continue;
    const path = ["slos", index, "recoversWithin"];
    report(
      path,
      "value",
      `${pathText(path)} is ${formatDuration(withinMs)}; give at most recovery.timeout, ${formatDuration(timeoutMs)}, as the run ends then`,
    );
  }
  const baseline = isMapping(drill.baseline) ? drill.baseline : {};
  const [forMs, withinMs] = [durationOf(baseline.for), durationOf(baseline.within ?? "60s")];
  if (forMs !== undefined && withinMs !== undefined && forMs > withinMs) {
    report(
      ["baseline", "for"],
      "value",
      `baseline.for is ${formatDuration(forMs)}; give at most baseline.within, ${formatDuration(withinMs)}`,
    );
  }
}

/** For each recording that a form of SLO can need: what messages call it, and the flags of the probes that make it. */
const recordings = {
  history: { about: "a history", by: ["recordsHistory"] },
  writes: { about: "writes or events", by: ["recordsWrites", "followsEvents"] },
  events: { about: "events", by: ["followsEvents"] },
} as const;

function checkRecords(
  drill: Record<string, unknown>,
  slos: readonly Entry[],
  report: Report,
  { probes }: Pick<Vocabulary, "probes">,
): void {
  for (const [index, slo] of slos) {
    const { probe } = slo;
    const spec = isMapping(drill.probes) && typeof probe === "string" ? drill.probes[probe] : undefined;
    const form = sloForms.find((one) => formDefinitions[one].needs && slo[one] !== undefined);
    if (form === undefined || !isMapping(spec)) continue;
    const { about, by } = recordings[formDefinitions[form].needs!];
    const kind = kindNamed(probes, spec.kind);
    const key = kind?.recordsOnlyWith;
    if (key !== undefined && spec[key] === undefined && by.some((flag) => kind?.[flag]))
      report(
        ["slos", index, form],
        "key",
        `slos[${index}].${form} is about ${about}, and probe ${String(probe)} records none; give it ${key}: {}`,
      );
    if (!kind || by.some((flag) => kind[flag])) continue;
    const that = Object.keys(probes).filter(
      (name) => !probes[name]!.recordsOnlyWith && by.some((flag) => probes[name]![flag]),
    );
    report(
      ["slos", index, form],
      "key",
      `slos[${index}].${form} is about ${about}, and probe ${String(probe)} (${String(spec.kind)}) records none; give a probe of kind ${that.join(" or ")}, or another form of SLO`,
    );
  }
}

function checkAlerts(
  drill: Record<string, unknown>,
  slos: readonly Entry[],
  report: Report,
  { probes }: Pick<Vocabulary, "probes">,
): void {
  const timeoutMs = isMapping(drill.recovery) ? durationOf(drill.recovery.timeout) : undefined;
  for (const [index, { probe, firesWithin }] of slos) {
    const spec = isMapping(drill.probes) && typeof probe === "string" ? drill.probes[probe] : undefined;
    const limitMs = durationOf(firesWithin);
    if (limitMs === undefined || !isMapping(spec)) continue;
    const path = ["slos", index, "firesWithin"];
    const refuse = (why: string): void => report(path, "key", `${pathText(path)} ${why}`);
    const kind = kindNamed(probes, spec.kind);
    const other = slos.find(([, slo]) => slo.probe === probe && slo.firesWithin === undefined);
    if (kind && (kind.alertKey === undefined || spec[kind.alertKey] === undefined)) {
      const ways = Object.entries(probes).flatMap(([name, { alertKey }]) =>
        alertKey ? `${name} with ${alertKey}` : [],
      );
      refuse(`is about an alert, and probe ${String(probe)} names none; use ${ways.join(", or ")}`);
    } else if (other)
      refuse(
        `expects probe ${String(probe)} to fire, which slos[${other[0]}] would count as an outage; give that SLO a probe of its own`,
      );
    else if (Array.isArray(drill.faults) && drill.faults.length === 0)
      refuse("counts from a fault, and there is none; for an alert that must stay quiet, give always: true");
    else if (timeoutMs !== undefined && limitMs >= timeoutMs)
      refuse(
        `is ${formatDuration(limitMs)}; give less than recovery.timeout, ${formatDuration(timeoutMs)}, as the run waits no longer`,
      );
  }
}

function durationOf(value: unknown): number | undefined {
  return typeof value === "string" ? parseDuration(value) : undefined;
}
