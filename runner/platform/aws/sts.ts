import { endOfCredentials, type SessionEnd } from "./credentials-end.ts";
import type { AwsEnvironment } from "./link.ts";
import { awsConfig, calling, hookInto, type AwsHooks } from "./sdk.ts";
import type { Variables } from "../proxy.ts";

export interface StsClient {
  /** The twelve digits of the account that the credentials belong to. */
  accountId(signal?: AbortSignal): Promise<string>;
  /** The identity behind the credentials, from the response to `accountId`; undefined before that call. */
  callerArn(): string | undefined;
  /**
   * When the credentials expire for good, if that is before `untilMs` (UTC) or unknown; undefined if they last or renew
   * themselves.
   */
  endsBefore(untilMs: number, signal?: AbortSignal): Promise<SessionEnd | undefined>;
  close(): void;
}

/** Loads the SDK: only when the account is asked for. */
export async function connectSts(aws: AwsEnvironment, hooks: AwsHooks, variables: Variables): Promise<StsClient> {
  const sdk = await import("@aws-sdk/client-sts");
  const client = new sdk.STSClient(await awsConfig(aws, hooks, "STS"));
  hookInto(client, hooks, "sts");
  let callerArn: string | undefined;
  return {
    async accountId(signal) {
      const command = new sdk.GetCallerIdentityCommand({});
      const { Account, Arn } = await calling(
        aws,
        "GetCallerIdentity",
        signal,
        client.send(command, { abortSignal: signal }),
      );
      callerArn = Arn;
      return Account ?? "";
    },
    callerArn: () => callerArn,
    endsBefore: async (untilMs, signal) =>
      calling(aws, "credentials", signal, endOfCredentials(await hooks.link(), aws, variables, untilMs)),
    close: () => client.destroy(),
  };
}
