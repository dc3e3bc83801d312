import { z } from "zod";

/** As the controller writes it into `status`: `ChaosStatus` in Chaos Mesh's `api/v1alpha1/common_types.go`. */
const chaosSchema = z.object({
  metadata: z.object({
    uid: z.string(),
    deletionTimestamp: z.string().optional(),
    annotations: z.record(z.string(), z.string()).optional(),
  }),
  status: z
    .object({
      conditions: z.array(z.object({ type: z.string(), status: z.string() })).default([]),
      experiment: z
        .object({
          containerRecords: z
            .array(
              z.object({
                /** `<namespace>/<pod>`, for many kinds with `/<container>`. */
                id: z.string(),
                /** `Not Injected` and `Injected`; in between, with the pending step, such as `Not Injected/Wait`. */
                phase: z.string(),
                injectedCount: z.number().default(0),
                events: z.array(z.object({ type: z.string(), message: z.string().default("") })).default([]),
              }),
            )
            .default([]),
        })
        .prefault({}),
    })
    .prefault({}),
});
export type ChaosObject = z.output<typeof chaosSchema>;

export function readChaos(object: unknown): ChaosObject {
  return chaosSchema.parse(object);
}

/** Undefined until the controller has selected any pod. */
export function phaseOf(
  { status }: ChaosObject,
  { namespace = "", name }: { readonly namespace?: string | undefined; readonly name: string },
): { readonly isInjected: boolean; readonly phase: string; readonly says: string } | undefined {
  const records = status.experiment.containerRecords.filter(
    ({ id }) => id === `${namespace}/${name}` || id.startsWith(`${namespace}/${name}/`),
  );
  if (records.length === 0) return undefined;
  const open = records.find(({ phase }) => phase !== "Injected");
  const why = open?.events.findLast(({ type }) => type === "Failed")?.message ?? "";
  const phase = open?.phase ?? "Injected";
  return { isInjected: open === undefined, phase, says: `${phase}${why && `: ${why}`}` };
}

/** `AllInjected` is also true before anything was selected, and while everything is stopped. */
export function isAllInjected({ status }: ChaosObject): boolean {
  const isSo = (type: string): boolean =>
    status.conditions.some((condition) => condition.type === type && condition.status === "True");
  return isSo("Selected") && isSo("AllInjected") && status.experiment.containerRecords.length > 0;
}

/** What the controller has not done yet, each pod with its phase and the last error. */
export function stillOpen({ status }: ChaosObject, wanted: "Injected" | "Not Injected"): string {
  const open = status.experiment.containerRecords.filter(({ phase }) => phase !== wanted);
  const texts = open.map(({ id, phase, events }) => {
    const why = events.findLast(({ type }) => type === "Failed")?.message;
    return `${id} is ${phase}${why ? ` (${why})` : ""}`;
  });
  return texts.join(", ");
}

/** Somebody has told Chaos Mesh to forget the object without recovering anything. */
export function isForced({ metadata }: ChaosObject): boolean {
  return metadata.annotations?.["chaos-mesh.chaos-mesh.org/cleanFinalizer"] === "forced";
}
