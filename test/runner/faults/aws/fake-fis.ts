import { readExperiment, readTemplate, type Chosen, type FisClient } from "../../../../runner/platform/aws/fis.ts";
import { awsError, found } from "../fake-errors.ts";
import { applyAction, resolveTarget, type FisAccount, type RawTarget } from "./fake-fis-actions.ts";

/** As the API has it. */
export interface RawTemplate {
  readonly id: string;
  readonly actions: Readonly<
    Record<
      string,
      {
        readonly actionId: string;
        readonly parameters?: Readonly<Record<string, string>>;
        readonly targets?: Readonly<Record<string, string>>;
        readonly startAfter?: readonly string[];
      }
    >
  >;
  readonly targets?: Readonly<Record<string, RawTarget>>;
  readonly experimentOptions?: { readonly accountTargeting?: string; readonly emptyTargetResolutionMode?: string };
}

interface Experiment {
  readonly template: RawTemplate;
  readonly tags: Readonly<Record<string, string>>;
  readonly chosen: readonly Chosen[];
  /** By the names of the actions that have started: what ends each. */
  readonly rollbacks: Map<string, () => void>;
  status: string;
  reason?: string;
}

export const arnOf = (id: string): string => `arn:aws:ec2:eu-west-1:123456789012:instance/${id}`;

/** Stops two of the three machines of a zone, and starts them after five minutes. */
export const sampleTemplate: RawTemplate = {
  id: "EXT1a2b3c4d5e6f7",
  actions: {
    stop: {
      actionId: "aws:ec2:stop-instances",
      parameters: { startInstancesAfterDuration: "PT5M" },
      targets: { Instances: "some" },
    },
  },
  targets: {
    some: {
      resourceType: "aws:ec2:instance",
      resourceArns: ["i-4", "i-5", "i-6"].map(arnOf),
      selectionMode: "COUNT(2)",
    },
  },
};

const over = ["completed", "stopped", "failed"];
const [startTime, endTime] = [new Date("2026-01-02T03:04:05Z"), new Date("2026-01-02T03:05:05Z")];

/**
 * AWS FIS, following its documentation. Actions take effect as soon as an experiment starts, while it still reports
 * initiating. The state advances one step per poll.
 */
export class FakeFis {
  readonly templates = new Map<string, RawTemplate>([[sampleTemplate.id, sampleTemplate]]);
  readonly experiments = new Map<string, Experiment>();
  /** Overrides the template's targets. */
  chooses: readonly string[] | undefined;
  readonly #byToken = new Map<string, string>();
  /** What the environment file has for it. */
  environment: object = {};
  readonly pausedVolumes = new Set<string>();
  /** The ids of the actions that FIS reports, but that have no effect, or whose effect stays. */
  readonly duds = new Set<string>();
  readonly stuck = new Set<string>();
  readonly #aws: FisAccount;

  constructor(aws: FisAccount) {
    this.#aws = aws;
  }

  /** The tags of the experiments that are not over. */
  state(): unknown {
    return [...this.experiments.values()].flatMap(({ status, tags }) => (over.includes(status) ? [] : [tags]));
  }

  /** Ends the running actions, and starts those that wait for them. */
  proceed(): void {
    for (const experiment of this.experiments.values()) {
      this.#rollBack(experiment);
      this.#apply(experiment, true);
    }
  }

  /** Lets the duration of all actions run out. */
  elapse(): void {
    for (const experiment of this.experiments.values()) {
      if (over.includes(experiment.status)) continue;
      this.#rollBack(experiment);
      experiment.status = "completed";
    }
  }

  client(): FisClient {
    const one = (id: string): Experiment => found(this.experiments, id);
    return {
      template: async (id) => readTemplate(found(this.templates, id)),
      start: async ({ template, token, tags }) => {
        const id = this.#byToken.get(token) ?? `EXP${this.#byToken.size + 1}`;
        if (this.#byToken.has(token)) return id;
        this.#byToken.set(token, id);
        await this.#aws.change(
          `StartExperiment ${template}`,
          () => void this.experiments.set(id, this.#begin(found(this.templates, template), tags)),
        );
        return id;
      },
      experiment: async (id) => {
        const experiment = one(id);
        const told = this.#told(id, experiment);
        if (experiment.status === "initiating")
          experiment.status = experiment.reason === undefined ? "running" : "failed";
        const isInstant = Object.values(experiment.template.actions).every(({ actionId }) => actionId.includes("spot"));
        if (experiment.status === "running" && isInstant) experiment.status = "completed";
        if (experiment.status === "stopping") experiment.status = "stopped";
        return told;
      },
      experiments: async (template) =>
        [...this.experiments].flatMap(([id, { template: own, tags, status }]) =>
          own.id === (template ?? own.id) ? [{ id, tags, state: { status } }] : [],
        ),
      chosen: async (id) => (one(id).status === "initiating" ? [] : [...one(id).chosen]),
      stop: (id) =>
        this.#aws.change(`StopExperiment ${id}`, () => {
          const experiment = one(id);
          if (over.includes(experiment.status))
            throw awsError("ValidationException", `Experiment ${id} cannot be stopped`);
          this.#rollBack(experiment);
          experiment.status = "stopping";
        }),
      close: () => {},
    };
  }

  #begin(template: RawTemplate, tags: Experiment["tags"]): Experiment {
    const chosen = Object.entries(template.targets ?? {}).flatMap(([target, definition]) =>
      (this.chooses?.map(arnOf) ?? resolveTarget(this.#aws, definition)).map((arn) => ({ target, arn })),
    );
    const experiment: Experiment = { template, tags, chosen, status: "initiating", rollbacks: new Map() };
    if (chosen.some(({ arn }) => this.#aws.instances.get(arn.split("/")[1]!)?.state === "terminated"))
      return { ...experiment, reason: "Unable to stop EC2 instances. Instance is not in a valid state" };
    this.#apply(experiment, false);
    return experiment;
  }

  #apply({ template, chosen, rollbacks }: Experiment, waiting: boolean): void {
    for (const [name, action] of Object.entries(template.actions)) {
      if (Boolean(action.startAfter) !== waiting) continue;
      const own = chosen.filter(({ target }) => Object.values(action.targets ?? {}).includes(target));
      const ends = this.duds.has(action.actionId)
        ? []
        : own.map(({ arn, target }) =>
            applyAction(this.#aws, action.actionId, arn, {
              ...action.parameters,
              ...template.targets![target]!.parameters,
            }),
          );
      rollbacks.set(name, () => {
        if (!this.stuck.has(action.actionId)) for (const end of ends.splice(0)) end?.();
      });
    }
  }

  #rollBack({ rollbacks }: Experiment): void {
    for (const rollBack of rollbacks.values()) rollBack();
  }

  #told(id: string, { template, tags, status, reason, rollbacks }: Experiment) {
    const actions = Object.entries(template.actions).map(([name, action]) => {
      const begun =
        status === "initiating" || !rollbacks.has(name)
          ? { state: { status: "pending" } }
          : { state: { status }, startTime, ...(over.includes(status) ? { endTime } : {}) };
      return [name, { ...action, ...begun }];
    });
    return readExperiment({
      ...template,
      id,
      tags,
      state: { status, ...(status === "failed" ? { reason } : {}) },
      actions: Object.fromEntries(actions),
    });
  }
}
