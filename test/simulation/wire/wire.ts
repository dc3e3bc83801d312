import { Readable } from "node:stream";
import { spoilt } from "../../../lab/aws/weather.ts";
import { createMask, type Mask } from "../../../runner/core/mask.ts";
import { seeded, seedFor } from "../../../runner/core/rng.ts";
import type { Environment } from "../../../runner/environment/environment.ts";
import { linkToAws, type AwsLink } from "../../../runner/platform/aws/link.ts";
import { connect } from "../../../runner/platform/clients.ts";
import type { World } from "../../../runner/platform/world.ts";
import { carry, type CallsInput } from "../calls.ts";
import type { SimulatedPlatform } from "../platform.ts";
import { AwsServer, mannerOf, type AwsAnswer } from "./aws-server.ts";
import { KubernetesServer } from "./kubernetes-server.ts";
import { kubeconfigInMemory } from "./kubernetes-transport.ts";

const addressInMemory = "http://aws.example.com";

/** The part of the SDK's request that is needed here. */
interface Request {
  readonly body?: unknown;
}

/** The share of lost answers that arrive as something other than AWS's. */
const spoiltShare = 0.5;

/** The SDK's link to AWS, with the real one's options and no socket. */
async function linkInMemory(server: AwsServer, input: Omit<CallsInput, "manner">, mask: Mask): Promise<AwsLink> {
  // With plain http, nothing is read from this machine.
  const aws = {
    region: "eu-west-1",
    accountId: "123456789012",
    endpoint: addressInMemory,
    credentials: { accessKeyId: "tester", secretAccessKey: "a secret of the simulation" },
  };
  const { credentials, requestHandler: options } = await linkToAws(aws, { variables: {}, mask });
  const { process, rng } = input;

  async function answered(body: string): Promise<AwsAnswer> {
    const request = server.read(body);
    const { answer, isLost } = await carry({ ...input, manner: mannerOf(request.service) }, request, (gate) =>
      server.answer(request, gate),
    );
    if (!isLost) return answer;
    // As Node's handler of the SDK names it.
    if (rng.next() >= spoiltShare)
      throw Object.assign(new Error("socket hang up"), { name: "TimeoutError", code: "ECONNRESET" });
    const { status, body: rest } = spoilt[Math.floor(rng.next() * spoilt.length)]!({
      status: answer.statusCode,
      body: answer.body,
    });
    return { ...answer, statusCode: status, body: rest };
  }

  const handler = {
    async handle({ body }: Request, { abortSignal }: { readonly abortSignal?: AbortSignal } = {}) {
      // A frozen process sends nothing.
      await process.hears(Promise.resolve());
      const { promise: ended, reject } = Promise.withResolvers<never>();
      const takeBack = process.clock.schedule(process.clock.now() + options.requestTimeout, () =>
        reject(
          Object.assign(
            new Error(`a request has exceeded the configured ${options.requestTimeout} ms requestTimeout`),
            { name: "TimeoutError" },
          ),
        ),
      );
      const abort = (): void => reject(Object.assign(new Error("Request aborted"), { name: "AbortError" }));
      abortSignal?.addEventListener("abort", abort, { once: true });
      try {
        const { statusCode, headers, body: text } = await Promise.race([answered(String(body)), ended]);
        return { response: { statusCode, headers, body: Readable.from([Buffer.from(text)]) } };
      } finally {
        takeBack();
        abortSignal?.removeEventListener("abort", abort);
      }
    },
    destroy() {},
    metadata: { handlerProtocol: "http/1.1" },
    updateHttpClientConfig() {},
    httpHandlerConfigs: () => ({}),
  };
  // The SDK takes a handler as well as the options for its own.
  return { credentials, requestHandler: handler as unknown as AwsLink["requestHandler"] };
}

/** The product's own clients and the SDKs: everything is real but the sockets. */
export class Wire {
  readonly #aws: AwsServer;
  readonly #kubernetes: KubernetesServer;

  constructor({ aws, clusterApi }: SimulatedPlatform, seed: number) {
    this.#aws = new AwsServer(aws);
    // The transport adds the latency.
    clusterApi.tookMs = 0;
    this.#kubernetes = new KubernetesServer({
      client: aws.world().kubernetes(),
      api: clusterApi,
      rng: seeded(seedFor(seed, "what the API server forgets")),
    });
  }

  connect(environment: Environment, input: Omit<CallsInput, "manner">): World {
    const mask = createMask();
    // Without an endpoint, the clients read this machine's files, which takes real time while the simulated clock runs
    // on.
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

/** Preloads the clients' lazy imports and the SDKs' files, so that none of it takes simulated time. */
export async function loadSdks(): Promise<void> {
  const [{ loadSharedConfigFiles }] = await Promise.all([
    import("@smithy/core/config"),
    ...[
      "aws/ec2",
      "aws/auto-scaling",
      "aws/sts",
      "aws/link",
      "credentials/sources",
      "kubernetes/client",
      "kubernetes/watches",
    ].map((name) => import(`../../../runner/platform/${name}.ts`) as Promise<unknown>),
    ...["ec2", "auto-scaling", "sts"].map((name) => import(`@aws-sdk/client-${name}`) as Promise<unknown>),
  ]);
  await loadSharedConfigFiles();
}
