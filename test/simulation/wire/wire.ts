import { createMask } from "../../../runner/core/mask.ts";
import { seeded, seedFor } from "../../../runner/core/rng.ts";
import type { Environment } from "../../../runner/environment/environment.ts";
import { connect } from "../../../runner/platform/clients.ts";
import { loadKubernetesLibrary } from "../../../runner/platform/kubernetes/library.ts";
import type { World } from "../../../runner/platform/world.ts";
import type { CallsInput } from "../calls.ts";
import type { SimulatedPlatform } from "../platform.ts";
import { AwsServer } from "./aws-server.ts";
import { addressInMemory, linkInMemory } from "./aws-transport.ts";
import { KubernetesServer } from "./kubernetes-server.ts";
import { kubeconfigInMemory } from "./kubernetes-transport.ts";

/** The platform as it is reached by the product's own clients, through the SDKs: all is real but the sockets. */
export class Wire {
  readonly #aws: AwsServer;
  readonly #kubernetes: KubernetesServer;

  constructor({ aws, clusterApi }: SimulatedPlatform, seed: number) {
    this.#aws = new AwsServer(aws);
    // Requests take their time on the way.
    clusterApi.tookMs = 0;
    this.#kubernetes = new KubernetesServer({
      client: aws.world().kubernetes(),
      api: clusterApi,
      rng: seeded(seedFor(seed, "what the API server forgets")),
    });
  }

  /** The clients of one process. */
  connect(environment: Environment, input: Omit<CallsInput, "manner">): World {
    const mask = createMask();
    // Without one, the clients look for an address in the files of this machine. That takes real time, and the
    // simulated clock runs on.
    const aws = { ...environment.aws!, endpoint: addressInMemory };
    return connect(
      { ...environment, aws },
      {
        run: "run-1",
        version: "0",
        clock: input.process.clock,
        mask,
        links: {
          aws: () => linkInMemory(this.#aws, input, mask),
          kubernetes: () => kubeconfigInMemory(this.#kubernetes, input),
        },
      },
    );
  }
}

/**
 * Loads what the clients load when they are first used, and the files that the SDKs look for: none of it takes
 * simulated time.
 */
export async function loadSdks(): Promise<void> {
  const [{ loadSharedConfigFiles }] = await Promise.all([
    import("@smithy/core/config"),
    ...["aws/ec2", "aws/auto-scaling", "aws/sts", "aws/link", "kubernetes/client", "kubernetes/watch"].map(
      (name) => import(`../../../runner/platform/${name}.ts`) as Promise<unknown>,
    ),
    ...["ec2", "auto-scaling", "sts"].map((name) => import(`@aws-sdk/client-${name}`) as Promise<unknown>),
  ]);
  await Promise.all([loadSharedConfigFiles(), loadKubernetesLibrary()]);
}
