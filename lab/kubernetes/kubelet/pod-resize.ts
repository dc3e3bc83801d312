import { isDeepStrictEqual } from "node:util";
import type { Condition, Pod, ResourceRequirements } from "../objects.ts";
import { podRequests, readQuantity, sumRequests } from "../quantity.ts";
import type { RunningContainer } from "./container/index.ts";
import { containersOf, initContainersOf } from "./spec.ts";
import { messageOf } from "../../errors.ts";

export interface PodResize {
  allocated(container: string): ResourceRequirements;
  /** Gives the containers what the newest spec asks for, where possible. @returns whether its status changed */
  look(pod: Pod): boolean;
  conditions(): Pick<Condition, "type" | "status" | "reason" | "message">[];
}

interface PodResizeOptions {
  readonly first: Pod;
  readonly allocatable: Readonly<Record<string, string>>;
  readonly neighbours: () => readonly Pod[];
  readonly containers: ReadonlyMap<string, RunningContainer>;
}

interface Refusal {
  /** `Deferred` waits for room; `Infeasible` for another spec. */
  readonly reason: "Deferred" | "Infeasible";
  readonly message: string;
}

type Resources = ReadonlyMap<string, ResourceRequirements>;

export function createPodResize({ first, allocatable, neighbours, containers }: PodResizeOptions): PodResize {
  let allocated: Resources = resourcesOf(first);
  let pending: Refusal | undefined;
  let failure: string | undefined;

  /** All of the change is accepted, or none of it. */
  function refusal(wanted: Resources, pod: Pod): Refusal | undefined {
    for (const [name, resources] of wanted) {
      const obstacle = containers.get(name)?.obstacleTo(resources);
      if (obstacle !== undefined) return { reason: "Infeasible", message: obstacle };
    }
    const own = podRequests(pod.spec);
    const had = podRequests({
      ...pod.spec,
      containers: pod.spec.containers.map((each) => ({ ...each, resources: allocated.get(each.name) ?? {} })),
    });
    const taken = sumRequests(neighbours());
    for (const name of ["cpu", "memory"]) {
      const [asks, has] = [own[name] ?? 0, readQuantity(allocatable[name])];
      if (asks <= (had[name] ?? 0)) continue;
      const used = taken[name] ?? 0;
      const [requested, capacity] = [`requested: ${whole(name, asks)}`, `capacity: ${whole(name, has)}`];
      if (asks > has)
        return {
          reason: "Infeasible",
          message: `Node didn't have enough capacity: ${name}, ${requested}, ${capacity}`,
        };
      if (asks + used > has)
        return {
          reason: "Deferred",
          message: `Node didn't have enough resource: ${name}, ${requested}, used: ${whole(name, used)}, ${capacity}`,
        };
    }
    return undefined;
  }

  function lags(): boolean {
    return [...containers].some(
      ([name, { view }]) =>
        view.resources !== undefined && !isDeepStrictEqual(view.resources, allocated.get(name) ?? {}),
    );
  }

  function actuate(): void {
    failure = undefined;
    for (const [name, resources] of allocated) {
      try {
        containers.get(name)?.resize(resources);
      } catch (error) {
        failure = messageOf(error);
      }
    }
  }

  return {
    allocated: (container) => allocated.get(container) ?? {},
    look(pod) {
      const wanted = resourcesOf(pod);
      const isNew = !isDeepStrictEqual(wanted, allocated);
      const wasUnderWay = pending !== undefined || lags();
      pending = isNew ? refusal(wanted, pod) : undefined;
      if (isNew && !pending) allocated = wanted;
      if (isNew || lags()) actuate();
      return isNew || wasUnderWay;
    },
    conditions() {
      return [
        ...(pending ? [{ type: "PodResizePending", status: "True" as const, ...pending }] : []),
        ...(lags()
          ? [
              {
                type: "PodResizeInProgress",
                status: "True" as const,
                ...(failure === undefined ? {} : { reason: "Error", message: failure }),
              },
            ]
          : []),
      ];
    },
  };
}

const resourcesOf = (pod: Pod): Resources =>
  new Map([...initContainersOf(pod), ...containersOf(pod)].map(({ name, resources = {} }) => [name, resources]));

/** As kubelets count: cores in thousandths, memory in bytes. */
const whole = (name: string, value: number): number => Math.round(name === "cpu" ? value * 1000 : value);
