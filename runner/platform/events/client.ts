import type { Clock, Mask } from "../../core/index.ts";
import type { EventSettings } from "../../environment/index.ts";
import type { AwsLink } from "../aws/index.ts";
import type { EventLog } from "./event-log.ts";
import { withServerAddresses } from "./nats-addresses.ts";

interface EventsOptions {
  /** The client name shown in the brokers' logs. */
  readonly name: string;
  readonly mask: Mask;
  readonly clock: Clock;
  /** The AWS region and credentials; only for MSK. */
  readonly aws: () => Promise<{ readonly region: string } & Pick<AwsLink, "credentials">>;
}

/**
 * The event log that an environment file names. Only the client that is needed gets loaded.
 *
 * @throws ExpectedError when it can't be reached
 */
export async function connectEvents(
  { nats, kafka }: EventSettings,
  { name, mask, clock, aws }: EventsOptions,
): Promise<EventLog> {
  if (nats)
    return withServerAddresses(
      await (await import("./nats.ts")).connectNats(nats, { name, mask, clock }),
      nats.servers,
      clock,
    );
  const token = async (): Promise<string> =>
    (await import("./msk-token.ts")).mskToken({ ...(await aws()), userAgent: name });
  return (await import("./kafka/client.ts")).connectKafka(kafka!, { name, clock, token });
}
