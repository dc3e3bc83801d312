import { z } from "zod";
import type { AwsEnvironment } from "./link.ts";
import { allPages, type AwsHooks } from "./sdk.ts";
import { openDescribed, listOf } from "./described-service.ts";

const textList = z
  .array(z.string())
  .nullish()
  .transform((list): readonly string[] => list ?? []);
const textMap = z
  .record(z.string(), z.string())
  .nullish()
  .transform((map): Readonly<Record<string, string>> => map ?? {});
const state = z.object({ status: z.string(), reason: z.string().nullish() });

const action = z.object({ actionId: z.string(), parameters: textMap, targets: textMap, startAfter: textList });
const target = z.object({
  resourceType: z.string(),
  resourceArns: textList,
  resourceTags: textMap,
  filters: listOf(z.object({ path: z.string(), values: textList })),
  selectionMode: z
    .string()
    .nullish()
    .transform((mode) => mode ?? "ALL"),
});
const template = z.object({
  id: z.string(),
  actions: z.record(z.string(), action),
  targets: z
    .record(z.string(), target)
    .nullish()
    .transform((map): Readonly<Record<string, z.output<typeof target>>> => map ?? {}),
  experimentOptions: z.object({ accountTargeting: z.string().nullish() }).nullish(),
});
/** Times are in seconds, UTC. */
const time = z.number().nullish();
const experiment = template.extend({
  state,
  tags: textMap,
  actions: z.record(z.string(), action.extend({ state: state.nullish(), startTime: time, endTime: time })),
});

export type FisTemplate = z.output<typeof template>;
/** Includes a copy of its template as it was at the start. */
export type FisExperiment = z.output<typeof experiment>;

export interface Chosen {
  /** What the template calls the target. */
  readonly target: string;
  readonly instance: string;
}

export type FisClient = Awaited<ReturnType<typeof connectFis>>;

const listed = z.object({
  experiments: z.array(experiment.pick({ id: true, tags: true })),
  nextToken: z.string().nullish(),
});
const resolved = z.object({
  resolvedTargets: z.array(z.object({ targetName: z.string(), targetInformation: textMap })),
  nextToken: z.string().nullish(),
});

export function readTemplate(answer: unknown): FisTemplate {
  return template.parse(answer);
}

export function readExperiment(answer: unknown): FisExperiment {
  return experiment.parse(answer);
}

/** AWS Fault Injection Service. A call on something that doesn't exist fails with `ResourceNotFoundException`. */
export async function connectFis(aws: AwsEnvironment, hooks: AwsHooks) {
  const { call, close } = await openDescribed(aws, hooks, { name: "fis", protocol: "restJson" });
  const [ofTemplate, ofExperiment] = [z.object({ experimentTemplate: template }), z.object({ experiment })];
  return {
    template: async (id: string, signal?: AbortSignal): Promise<FisTemplate> =>
      (await call("GetExperimentTemplate GET /experimentTemplates/{id}", { id }, ofTemplate, signal))
        .experimentTemplate,
    /** Starts an experiment, and returns its id; repeating the call with the same token gives the same one. */
    async start(
      from: { readonly template: string; readonly token: string; readonly tags: Readonly<Record<string, string>> },
      signal?: AbortSignal,
    ): Promise<string> {
      const input = { experimentTemplateId: from.template, clientToken: from.token, tags: from.tags };
      return (await call("StartExperiment POST /experiments", input, ofExperiment, signal)).experiment.id;
    },
    experiment: async (id: string, signal?: AbortSignal): Promise<FisExperiment> =>
      (await call("GetExperiment GET /experiments/{id}", { id }, ofExperiment, signal)).experiment,
    /** All experiments of a template that FIS still remembers. */
    experiments: (experimentTemplateId: string, signal?: AbortSignal) =>
      allPages(async (nextToken) => {
        const page = await call(
          "ListExperiments GET /experiments",
          { experimentTemplateId, nextToken },
          listed,
          signal,
        );
        return [page.experiments, page.nextToken];
      }),
    /** None before the experiment runs. */
    chosen: (experimentId: string, signal?: AbortSignal) =>
      allPages<Chosen>(async (nextToken) => {
        const list = "ListExperimentResolvedTargets GET /experiments/{experimentId}/resolvedTargets";
        const page = await call(list, { experimentId, nextToken }, resolved, signal);
        const found = page.resolvedTargets.flatMap(({ targetName, targetInformation }) =>
          Object.values(targetInformation)
            .flatMap((about) => /:instance\/(i-\w+)$/.exec(about)?.[1] ?? [])
            .slice(0, 1)
            .map((instance) => ({ target: targetName, instance })),
        );
        return [found, page.nextToken];
      }),
    /** Starts stopping it: its actions finish their cleanup first. */
    async stop(id: string, signal?: AbortSignal) {
      await call("StopExperiment DELETE /experiments/{id}", { id }, z.object({}), signal);
    },
    close,
  };
}
