import type { Clock } from "../../../runner/core/clock.ts";
import type { Raw } from "../../raw.ts";
import type { FakeKubernetes } from "../../runner/faults/kubernetes/fake-kubernetes.ts";
import type { Happenings } from "../happenings.ts";

/** How the pods of Deployment web stop. */
export interface DrawnShutdown {
  readonly preStopMs: number;
  readonly graceSeconds: number;
  /** Whether callers keep their connections to a pod until it stops, and then lose requests. */
  readonly dropsRequests: boolean;
}

interface OldPodsInput {
  readonly fake: FakeKubernetes;
  readonly clock: Clock;
  readonly happenings: Happenings;
  tell(what: string): void;
}

/** From a container's exit until its pod is no longer listed, and its callers have reconnected. */
const cleanUpMs = 1_500;

/** Deleted pods that stay listed, and ready, during their preStop hook. */
export class OldPods {
  readonly #drawn: DrawnShutdown;
  readonly #input: OldPodsInput;
  #stopping = 0;

  constructor(drawn: DrawnShutdown, input: OldPodsInput) {
    this.#drawn = drawn;
    this.#input = input;
    input.fake.terminate = (pod, graceSeconds = drawn.graceSeconds) => {
      if (pod.metadata.labels.app !== "web" || graceSeconds === 0) input.fake.drop("pods", pod);
      else if (pod.metadata.deletionTimestamp === undefined) this.#terminate(pod, graceSeconds);
    };
  }

  dropsRequests(service: string): boolean {
    return this.#drawn.dropsRequests && this.#stopping > 0 && service === "web.shop";
  }

  pending(): string[] {
    return this.#input.fake
      .all("pods")
      .flatMap(({ metadata }) => (metadata.deletionTimestamp ? [`${metadata.name} is still terminating`] : []));
  }

  #terminate(pod: Raw, graceSeconds: number): void {
    const { fake, clock, happenings, tell } = this.#input;
    const { name, namespace, uid } = pod.metadata;
    const graceMs = graceSeconds * 1_000;
    const current = (): Raw => [fake.get("pods", name, namespace)].find((one) => one?.metadata.uid === uid);
    const deletionTimestamp = new Date(clock.wall() + graceMs).toISOString();
    fake.put("pods", {
      ...pod,
      metadata: { ...pod.metadata, deletionTimestamp, deletionGracePeriodSeconds: graceSeconds },
    });
    happenings.later(`stop ${uid}`, Math.min(this.#drawn.preStopMs, graceMs), () => {
      const stopped = structuredClone(current());
      if (!stopped) return;
      const exitCode = this.#drawn.preStopMs > graceMs ? 137 : 0;
      stopped.status.phase = exitCode === 0 ? "Succeeded" : "Failed";
      stopped.status.conditions = [{ type: "Ready", status: "False" }];
      stopped.status.containerStatuses[0].state = { terminated: { exitCode } };
      fake.put("pods", stopped);
      tell(`${name} exits with ${exitCode}`);
      this.#stopping += 1;
      happenings.later(`remove ${uid}`, cleanUpMs, () => {
        this.#stopping -= 1;
        if (current()) fake.drop("pods", stopped);
      });
    });
  }
}
