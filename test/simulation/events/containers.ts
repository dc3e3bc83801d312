import type { FakeKubernetes } from "../../runner/faults/kubernetes/fake-kubernetes.ts";
import { containerOf, isRunning } from "../workloads.ts";
import type { Raw } from "../../raw.ts";

export interface ContainersInput {
  readonly fake: FakeKubernetes;
  /** Whether a node's machine runs and is reachable. */
  isUp(node: string): boolean;
  isFrozen(pod: Raw): boolean;
}

/** One run of a pod's container; a restart is a new one. */
export interface Container {
  readonly id: string;
  readonly pod: string;
  readonly namespace: string;
}

/** `silent`: paused or unreachable. */
export type Standing = "runs" | "silent" | "ended";

export class Containers {
  readonly #input: ContainersInput;

  constructor(input: ContainersInput) {
    this.#input = input;
  }

  of(app: string): Container[] {
    return this.#input.fake
      .all("pods")
      .filter((pod) => pod.metadata.labels.app === app && lives(pod))
      .map(({ metadata, status }) => ({
        id: idOf({ metadata, status }),
        pod: metadata.name,
        namespace: metadata.namespace,
      }));
  }

  standingOf({ id, pod: name, namespace }: Container): Standing {
    const pod = this.#input.fake.get("pods", name, namespace);
    return pod !== undefined && idOf(pod) === id ? this.#standing(pod) : "ended";
  }

  /** A broker's state and its disk's id; a new pod has a new, empty disk. Undefined while there is no such pod. */
  broker(name: string, namespace: string): { readonly standing: Standing; readonly disk: string } | undefined {
    const pod = this.#input.fake.get("pods", name, namespace);
    return pod && { standing: this.#standing(pod), disk: pod.metadata.uid };
  }

  #standing(pod: Raw): Standing {
    const { isUp, isFrozen, fake } = this.#input;
    if (!lives(pod)) return "ended";
    return isUp(pod.spec.nodeName) && !isFrozen(pod) && !fake.isCutOff(pod) ? "runs" : "silent";
  }
}

function lives(pod: Raw): boolean {
  return pod.metadata.deletionTimestamp === undefined && isRunning(pod);
}

function idOf(pod: Raw): string {
  return `${pod.metadata.uid} ${containerOf(pod)}`;
}
