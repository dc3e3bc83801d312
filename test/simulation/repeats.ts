import type { Kinds } from "../../runner/kinds/kinds.ts";
import type { Chance } from "./chance.ts";
import type { DrawnFault, DrawnLife } from "./life.ts";

/** Makes the first fault of a drawn drill repeat, and usually the others too. Catalogue drills stay as they are. */
export function withRepeats(life: DrawnLife, chance: Chance, kinds: Kinds): DrawnLife {
  if (life.drill["name"] !== "drawn") return life;
  const repeated = (fault: DrawnFault): DrawnFault => ({
    ...(kinds.faults[fault.kind]!.undo && { for: `${chance.between(5, 20)}s` }),
    ...fault,
    repeat: chance.happens(0.6) ? chance.between(2, 4) : { for: `${chance.between(5, 90)}s` },
  });
  const faults = life.drill.faults.map((fault, index) =>
    index === 0 || chance.happens(0.7) ? repeated(fault) : fault,
  );
  return { ...life, isApproved: chance.happens(0.3), drill: { ...life.drill, faults } };
}
