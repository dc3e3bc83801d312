import { readExperiment, readTemplate, type Chosen, type FisClient } from "../../../runner/platform/aws/fis.ts";
import { awsError, found } from "./fake-errors.ts";

interface Machine {
  readonly id: string;
  readonly zone: string;
  readonly tags: Readonly<Record<string, string>>;
  state: string;
}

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
      }
    >
  >;
  readonly targets?: Readonly<
    Record<
      string,
      {
        readonly resourceType: string;
        readonly resourceArns?: readonly string[];
        readonly resourceTags?: Readonly<Record<string, string>>;
        readonly filters?: readonly { readonly path: string; readonly values: readonly string[] }[];
        readonly selectionMode?: string;
      }
    >
  >;
  readonly experimentOptions?: { readonly accountTargeting?: string };
}

interface Experiment {
  readonly template: RawTemplate;
  readonly tags: Readonly<Record<string, string>>;
  readonly chosen: readonly Chosen[];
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
/** 2026-01-02T03:04:05Z */
const startTime = 1_767_323_045;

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
  readonly #machines: () => readonly Machine[];
  readonly #change: (what: string, effect: () => void) => Promise<void>;

  constructor(machines: () => readonly Machine[], change: (what: string, effect: () => void) => Promise<void>) {
    this.#machines = machines;
    this.#change = change;
  }

  /** Lets the duration of all actions run out. */
  elapse(): void {
    for (const experiment of this.experiments.values()) {
      if (over.includes(experiment.status)) continue;
      this.#startAgain(experiment);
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
        await this.#change(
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
        if (experiment.status === "stopping") experiment.status = "stopped";
        return told;
      },
      experiments: async (template) =>
        [...this.experiments].flatMap(([id, { template: own, tags }]) => (own.id === template ? [{ id, tags }] : [])),
      chosen: async (id) => (one(id).status === "initiating" ? [] : [...one(id).chosen]),
      stop: (id) =>
        this.#change(`StopExperiment ${id}`, () => {
          const experiment = one(id);
          if (over.includes(experiment.status))
            throw awsError("ValidationException", `Experiment ${id} cannot be stopped`);
          this.#startAgain(experiment);
          experiment.status = "stopping";
        }),
      close: () => {},
    };
  }

  #begin(template: RawTemplate, tags: Experiment["tags"]): Experiment {
    const chosen = Object.entries(template.targets ?? {}).flatMap(
      ([target, { resourceArns, resourceTags = {}, filters = [], selectionMode = "ALL" }]) => {
        const all = this.#machines().filter(
          ({ id, zone, state, tags: own }) =>
            (resourceArns?.includes(arnOf(id)) ?? true) &&
            Object.entries(resourceTags).every(([key, value]) => own[key] === value) &&
            filters.every(({ path, values }) =>
              values.includes({ "State.Name": state, "Placement.AvailabilityZone": zone }[path] ?? ""),
            ),
        );
        const [, word, amount] = /^(COUNT|PERCENT)\((\d+)\)$/.exec(selectionMode) ?? [];
        const size =
          word === undefined
            ? all.length
            : word === "COUNT"
              ? Number(amount)
              : Math.floor((all.length * Number(amount)) / 100);
        return (this.chooses ?? all.slice(all.length - size).map(({ id }) => id)).map((instance) => ({
          target,
          instance,
        }));
      },
    );
    const experiment: Experiment = { template, tags, chosen, status: "initiating" };
    const stopped = this.#stoppedBy(experiment, () => true);
    if (stopped.some(({ state }) => state === "terminated"))
      return { ...experiment, reason: "Unable to stop EC2 instances. Instance is not in a valid state" };
    for (const machine of stopped) machine.state = "stopped";
    return experiment;
  }

  #stoppedBy(
    { template, chosen }: Experiment,
    which: (parameters: Readonly<Record<string, string>>) => boolean,
  ): Machine[] {
    const targets = Object.values(template.actions).flatMap(({ actionId, parameters = {}, targets: own = {} }) =>
      actionId === "aws:ec2:stop-instances" && which(parameters) ? Object.values(own) : [],
    );
    return this.#machines().filter(({ id }) =>
      chosen.some(({ target, instance }) => instance === id && targets.includes(target)),
    );
  }

  /** Only if the action asks for it. */
  #startAgain(experiment: Experiment): void {
    for (const machine of this.#stoppedBy(experiment, (parameters) => "startInstancesAfterDuration" in parameters))
      if (machine.state === "stopped") machine.state = "running";
  }

  #told(id: string, { template, tags, status, reason }: Experiment) {
    const actions = Object.entries(template.actions).map(([name, action]) => {
      const begun =
        status === "initiating"
          ? { state: { status: "pending" } }
          : { state: { status }, startTime, ...(over.includes(status) ? { endTime: startTime + 60 } : {}) };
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
