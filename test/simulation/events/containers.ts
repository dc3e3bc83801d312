import type { FakeKubernetes } from "../../runner/faults/fake-kubernetes.ts";
import { containerOf, isRunning } from "../workloads.ts";

// Raw objects of many kinds.
// oxlint-disable-next-line typescript/no-explicit-any
type Raw = any;

export interface ContainersInput {
  readonly fake: FakeKubernetes;
  /** Whether a node's machine runs and is reached. */
  isUp(node: string): boolean;
  isFrozen(pod: Raw): boolean;
}

/** One life of a pod's container: what is started again is another. */
export interface Container {
  readonly id: string;
  readonly pod: string;
  readonly namespace: string;
}

/** `silent`: it stands still, or nobody reaches it. */
export type Standing = "runs" | "silent" | "ended";

/** The containers of those who keep events, and of those who consume them. */
export class Containers {
  readonly #input: ContainersInput;

  constructor(input: ContainersInput) {
    this.#input = input;
  }

  /** Those of an app that have not ended. */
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

  /**
   * How a broker is, and its disk by an id: a new pod has a new one, with nothing on it. Undefined while there is no
   * such pod.
   */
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
