import { exitCodes, ExpectedError, messageOf } from "../../core/index.ts";
import { isThrottled } from "./api.ts";
import { openService, type Service } from "./sdk.ts";

export interface SendOnceService extends Pick<Service, "send" | "close"> {
  readonly sendOnce: Service["send"];
}

const throttledPausesMs = [500, 1_000, 2_000, 4_000];

/**
 * Opens a service with a second way to send, for calls that have no idempotency token. If the answer to a failover is
 * lost, the SDK's retry would fail it back. Only a throttled call is repeated, since AWS has not carried it out.
 */
export async function openWithSendOnce(
  ...[Client, name, aws, hooks]: Parameters<typeof openService>
): Promise<Service & SendOnceService> {
  const retrying = await openService(Client, name, aws, hooks);
  const single = await openService(Client, name, aws, hooks, { maxAttempts: 1 });
  return {
    ...retrying,
    async sendOnce(command, signal) {
      for (let attempt = 0; ; attempt += 1) {
        try {
          return await single.send(command, signal);
        } catch (error) {
          signal?.throwIfAborted();
          const pauseMs = throttledPausesMs[attempt];
          if (isThrottled(error) && pauseMs !== undefined) await hooks.clock.sleep(pauseMs, signal);
          else if (wasRejected(error)) throw error;
          else
            throw new ExpectedError(
              `${messageOf(error)}; the call was not repeated, as AWS may have carried it out`,
              exitCodes.aborted,
              { cause: error },
            );
        }
      }
    },
    close() {
      retrying.close();
      single.close();
    },
  };
}

function wasRejected(error: unknown): boolean {
  const original = error instanceof ExpectedError ? error.cause : error;
  const status = (original as { $metadata?: { httpStatusCode?: number } } | undefined)?.$metadata?.httpStatusCode ?? 0;
  return status >= 400 && status < 500;
}
