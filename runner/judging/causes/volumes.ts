import { eachHeldUp, isOfMachines, type FindCause } from "./trouble.ts";

/** The disk that a machine should have is attached to none. */
export const volumeGone: FindCause = (trouble) => {
  if (isOfMachines(trouble.probe.kind) && trouble.probe.kind !== "volumes-attached") return undefined;
  const found = eachHeldUp(trouble, ({ news }) => {
    const last = news.findLast(({ facet }) => facet === "volume");
    return last && last.state !== "attached" ? { what: last.state } : undefined;
  });
  return found && { code: "volume-gone", ...found.who, state: found.what };
};
