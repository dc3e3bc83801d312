import type { FaultSpec } from "../../../../scenarios/schema.ts";
import { durationKeyOf } from "../../../core/index.ts";
import { takesTargets, type CommandSettings, type Environment } from "../../../environment/index.ts";

/**
 * Why firedrill couldn't limit, verify or end a command, each with the line to add. These are no errors of the
 * environment file, because `recover` has to load the files of earlier runs.
 */
export function uncheckedCommand(
  spec: FaultSpec & { readonly run: string },
  { run, undo, inForce, hits, selfHealing, use }: CommandSettings,
  { limits }: Pick<Environment, "limits">,
): string[] {
  const { run: name } = spec;
  const add = `add this to commands.${name} in the environment file:`;
  const targets = takesTargets(run) ? ", $names" : "";
  const undoLine = `\n  undo: [./undo.sh${targets}]`;
  const isFault = use !== "response";
  const duration = durationKeyOf(spec);
  const refusals: string[] = [];
  if (!inForce)
    refusals.push(
      `command ${name} has no check, so nothing could show that it took effect or has ended; ${add}\n  inForce: [./check.sh${targets}]   # exits with 0 while the effect lasts, otherwise with 1`,
    );
  if (!undo && duration)
    refusals.push(
      `command ${name} has no undo, so nothing could end it on time; remove "${duration}" from the drill, or ${selfHealing ? `replace selfHealing in commands.${name} with:` : add}${undoLine}`,
    );
  else if (!undo && isFault && !selfHealing)
    refusals.push(
      `command ${name} has no undo, so nothing would end it; ${add}${undoLine}\nor, if your platform repairs the damage by itself, as after a kill:\n  selfHealing: true`,
    );
  if (isFault && !hits && !takesTargets(run))
    refusals.push(
      `command ${name} doesn't say what it hits, so optIn, deny and limits can't apply to it; ${add}\n  hits: { names: [db-1] }   # machines or pods, written like select in a drill\nor, for anything else:\n  hits: { external: [${name}] }${limits.external === undefined ? "   # and add external: 1 to limits" : ""}`,
    );
  return refusals;
}
