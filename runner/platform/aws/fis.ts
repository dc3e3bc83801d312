import { z } from "zod";
import type { AwsEnvironment } from "./link.ts";
import type { AwsHooks } from "./sdk.ts";
import { allPages, anything, connectDescribed, inPath, text, textByKey } from "./described-service.ts";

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
  filters: z
    .array(z.object({ path: z.string(), values: textList }))
    .nullish()
    .transform((list) => list ?? []),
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

/** An instance that an experiment has chosen. */
export interface Chosen {
  /** What the template calls the target. */
  readonly target: string;
  /** `i-…` */
  readonly instance: string;
}

export interface FisClient {
  /** @throws an error with the code `ResourceNotFoundException` if there is none, like the other calls */
  template(id: string, signal?: AbortSignal): Promise<FisTemplate>;
  /** Starts an experiment; repeating the call with the same token gives the same one. @returns its id */
  start(
    from: { readonly template: string; readonly token: string; readonly tags: Readonly<Record<string, string>> },
    signal?: AbortSignal,
  ): Promise<string>;
  experiment(id: string, signal?: AbortSignal): Promise<FisExperiment>;
  /** All experiments of a template that FIS still remembers. */
  experiments(template: string, signal?: AbortSignal): Promise<Pick<FisExperiment, "id" | "tags">[]>;
  /** None before the experiment runs. */
  chosen(experiment: string, signal?: AbortSignal): Promise<Chosen[]>;
  /** Starts stopping it: its actions finish their cleanup first. */
  stop(experiment: string, signal?: AbortSignal): Promise<void>;
  close(): void;
}

/** Smithy's traits for a query parameter and an idempotency token. */
const inQuery = (name: string) => [text, { httpQuery: name }];
const token = [text, 4];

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

/** AWS Fault Injection Service, which speaks REST. Loads the SDK: only when an experiment is planned. */
export async function connectFis(aws: AwsEnvironment, hooks: AwsHooks): Promise<FisClient> {
  const { AwsRestJsonProtocol } = await import("@aws-sdk/core/protocols");
  const fis = await connectDescribed(aws, hooks, {
    name: "fis",
    id: "fis",
    namespace: "com.amazonaws.fis",
    protocol: AwsRestJsonProtocol,
  });
  const one = { experiment: anything };
  const getTemplate = fis.operation<{ id: string }, { experimentTemplate?: unknown }>(
    "GetExperimentTemplate",
    { id: inPath },
    { experimentTemplate: anything },
    ["GET", "/experimentTemplates/{id}"],
  );
  const start = fis.operation<object, { experiment?: unknown }>(
    "StartExperiment",
    { experimentTemplateId: text, clientToken: token, tags: textByKey },
    one,
    ["POST", "/experiments"],
  );
  const get = fis.operation<{ id: string }, { experiment?: unknown }>("GetExperiment", { id: inPath }, one, [
    "GET",
    "/experiments/{id}",
  ]);
  const stop = fis.operation<{ id: string }, object>("StopExperiment", { id: inPath }, one, [
    "DELETE",
    "/experiments/{id}",
  ]);
  const page = { nextToken: inQuery("nextToken") };
  const list = fis.operation<object, object>(
    "ListExperiments",
    { experimentTemplateId: inQuery("experimentTemplateId"), ...page },
    { experiments: anything, nextToken: text },
    ["GET", "/experiments"],
  );
  const listTargets = fis.operation<object, object>(
    "ListExperimentResolvedTargets",
    { experimentId: inPath, ...page },
    { resolvedTargets: anything, nextToken: text },
    ["GET", "/experiments/{experimentId}/resolvedTargets"],
  );
  return {
    template: async (id, signal) => readTemplate((await getTemplate({ id }, signal)).experimentTemplate),
    start: async ({ template: experimentTemplateId, token: clientToken, tags }, signal) =>
      readExperiment((await start({ experimentTemplateId, clientToken, tags }, signal)).experiment).id,
    experiment: async (id, signal) => readExperiment((await get({ id }, signal)).experiment),
    experiments: (experimentTemplateId, signal) =>
      allPages(async (nextToken) => {
        const { experiments, nextToken: next } = listed.parse(await list({ experimentTemplateId, nextToken }, signal));
        return { found: experiments, next };
      }),
    chosen: (experimentId, signal) =>
      allPages(async (nextToken) => {
        const { resolvedTargets, nextToken: next } = resolved.parse(
          await listTargets({ experimentId, nextToken }, signal),
        );
        // Each target's information includes its ARN.
        const found = resolvedTargets.flatMap(({ targetName, targetInformation }) =>
          Object.values(targetInformation)
            .flatMap((about) => /:instance\/(i-\w+)$/.exec(about)?.[1] ?? [])
            .slice(0, 1)
            .map((instance) => ({ target: targetName, instance })),
        );
        return { found, next };
      }),
    stop: async (id, signal) => void (await stop({ id }, signal)),
    close: () => fis.close(),
  };
}
