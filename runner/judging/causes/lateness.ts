import { eachHeldUp, isOfMachines, type FindCause } from "./trouble.ts";

/** Nothing explains why it is stuck, so this says how far it got. */
export const stuck: FindCause = (trouble) => {
  if (isOfMachines(trouble.probe.kind)) return undefined;
  const found = eachHeldUp(trouble, ({ target, fault }) => {
    const way = trouble.recoveries.find((one) => one.fault === fault.id && one.target === target.name);
    if (!way || way.whole !== null || way.notReplaced !== undefined) return undefined;
    const own = way.steps.filter(({ step }) => !elsewhere.has(step));
    const last = own.findLastIndex(({ at }) => at !== null);
    const next = own[last + 1];
    return last < 0 || !next ? undefined : { what: { after: own[last]!.step, before: next.step } };
  });
  return found && { code: "stuck", ...found.who, ...found.what };
};

/** Steps that are not about the target itself. */
const elsewhere = new Set(["leader lost", "leader elected", "first write", "SLO met"]);

/** What a probe that asks AWS alone waits for. */
const ofMachines = new Set([
  "group noticed",
  "old instance gone",
  "new instance running",
  "volume attached",
  "machine running again",
]);

/** All came back, and too late: the limit, and the step that took longest until then. */
export const tooLate: FindCause = ({ slo, probe, missed, recoveries, toMs }) => {
  const limitMs = slo.slo.recoversWithin;
  if (limitMs === undefined || slo.verdict !== "broken" || toMs === Infinity) return undefined;
  const names = new Set(missed.map(({ target, fault }) => `${fault.id} ${target.name}`));
  const steps = recoveries
    .filter(({ fault, target }) => names.has(`${fault} ${target}`))
    .flatMap(({ target, steps: all }) => all.map((step) => ({ ...step, target })))
    .filter(
      ({ step, at, tookMs }) =>
        (isOfMachines(probe.kind) ? ofMachines.has(step) : step !== "SLO met") &&
        tookMs !== null &&
        at !== null &&
        at.min <= toMs,
    );
  const slowest = steps.reduce<(typeof steps)[number] | undefined>(
    (a, b) => (a && a.tookMs! >= b.tookMs! ? a : b),
    undefined,
  );
  return {
    code: "too-late",
    limitMs,
    ...(slowest && { slowest: { step: slowest.step, target: slowest.target, tookMs: slowest.tookMs! } }),
  };
};
