import { Readable } from "node:stream";
import { spoilt } from "../../../lab/aws/weather.ts";
import { linkToAws, type AwsLink } from "../../../runner/platform/aws/link.ts";
import type { Mask } from "../../../runner/core/mask.ts";
import { carry, type CallsInput } from "../calls.ts";
import { mannerOf, type AwsAnswer, type AwsServer } from "./aws-server.ts";

export const addressInMemory = "http://aws.example.com";

/** Of the SDK's request, what is needed here. */
interface Request {
  readonly body?: unknown;
}

/** Of the answers that are lost, as many come, and are not AWS's. */
const spoiltShare = 0.5;

/** The way to AWS for the SDK's clients of one process: with the options that the real one has, and no socket. */
export async function linkInMemory(server: AwsServer, input: Omit<CallsInput, "manner">, mask: Mask): Promise<AwsLink> {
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
      // One that stands still sends nothing.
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
