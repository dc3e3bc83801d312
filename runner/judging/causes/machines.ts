import { eachHeldUp, gistOf, type FindCause } from "./trouble.ts";

/** A group could not launch a machine: its activity has EC2's reason. */
export const launchRefused: FindCause = (trouble) => {
  const found = eachHeldUp(trouble, ({ target, news }) => {
    const last = news.findLast(
      ({ facet, state, detail }) =>
        facet === "group" && /^activity: (Failed|Cancelled)$/.test(state) && detail?.["message"] !== undefined,
    );
    if (!last) return undefined;
    const launched = news.find(
      ({ facet, state, detail, seen }) =>
        facet === "instance" && state === "running" && detail?.["id"] !== target.id && seen >= last.seen,
    );
    return { what: gistOf(String(last.detail!["message"])), overMs: launched?.seen };
  });
  return found && { code: "launch-refused", ...found.who, why: found.what };
};

export const machineGone: FindCause = (trouble) => {
  const found = eachHeldUp(trouble, ({ news }) => {
    const last = news.findLast(({ facet }) => facet === "instance");
    return last && last.state !== "running" ? { what: last.state } : undefined;
  });
  return found && { code: "machine-gone", ...found.who, state: found.what };
};

export const volumeGone: FindCause = (trouble) => {
  if (trouble.probe.traits.layer === "machines") return undefined;
  const found = eachHeldUp(trouble, ({ news }) => {
    const last = news.findLast(({ facet }) => facet === "volume");
    return last && last.state !== "attached" ? { what: last.state } : undefined;
  });
  return found && { code: "volume-gone", ...found.who, state: found.what };
};
