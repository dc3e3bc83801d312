import { codeOf, isThrottled } from "./codes.ts";
import type { AwsEnvironment } from "./link.ts";
import type { AwsHooks } from "./sdk.ts";
import { anything, connectDescribed, number, text, texts } from "./described-service.ts";
import type { Ran } from "../machines/shell.ts";

export interface SsmClient {
  /**
   * Runs a script on an instance, as root.
   *
   * @returns the result, or `why` if the agent couldn't be reached or didn't finish
   */
  run(
    instance: string,
    script: string,
    signal?: AbortSignal,
  ): Promise<(Ran & { readonly why?: undefined }) | { readonly why: string }>;
  close(): void;
}

interface Invocation {
  readonly Status?: string;
  readonly StatusDetails?: string;
  readonly ResponseCode?: number;
  readonly StandardOutputContent?: string;
  readonly StandardErrorContent?: string;
}

/** How long an agent may take to fetch a command; the service's minimum. */
const fetchedWithinSeconds = 30;
const askEveryMs = 250;
/** How many times a throttled command is sent, doubling the pause each time. */
const mostSent = 5;
/** The service returns only this much of the start of an output. */
const mostTold = 24_000;
const underWay = new Set(["Pending", "InProgress", "Delayed", "Cancelling"]);

/** Systems Manager uses the same protocol as CloudTrail. Loads the SDK: only when a machine is reached. */
export async function connectSsm(aws: AwsEnvironment, hooks: AwsHooks): Promise<SsmClient> {
  const service = {
    name: "ssm",
    id: "SSM",
    namespace: "com.amazonaws.ssm",
    settings: {
      xmlNamespace: "http://ssm.amazonaws.com/doc/2014-11-06/",
      version: "2014-11-06",
      serviceTarget: "AmazonSSM",
    },
  } as const;
  // A command that is resent runs again; only reads may be retried.
  const [sender, looker] = await Promise.all([
    connectDescribed(aws, hooks, { ...service, maxAttempts: 1 }),
    connectDescribed(aws, hooks, service),
  ]);
  const sendCommand = sender.operation<object, { readonly Command?: { readonly CommandId?: string } }>(
    "SendCommand",
    {
      DocumentName: text,
      InstanceIds: texts,
      Parameters: [2, "com.amazonaws.ssm", "Parameters", 0, 0, texts],
      TimeoutSeconds: number,
      Comment: text,
    },
    { Command: anything },
  );
  const getCommandInvocation = looker.operation<object, Invocation>(
    "GetCommandInvocation",
    { CommandId: text, InstanceId: text },
    {
      Status: text,
      StatusDetails: text,
      ResponseCode: number,
      StandardOutputContent: text,
      StandardErrorContent: text,
    },
  );
  /** A throttled command has not started. */
  const send = async (command: object, signal: AbortSignal | undefined): Promise<string | undefined> => {
    for (let sent = 1; ; sent += 1) {
      try {
        return (await sendCommand(command, signal)).Command?.CommandId;
      } catch (error) {
        if (!isThrottled(error) || sent === mostSent) throw error;
        await hooks.clock.sleep(askEveryMs * 2 ** sent, signal);
      }
    }
  };
  return {
    async run(InstanceId, script, signal) {
      const sending = {
        DocumentName: "AWS-RunShellScript",
        InstanceIds: [InstanceId],
        Parameters: { commands: script.split("\n") },
        TimeoutSeconds: fetchedWithinSeconds,
        Comment: "firedrill",
      };
      let CommandId: string | undefined;
      try {
        CommandId = await send(sending, signal);
      } catch (error) {
        if (codeOf(error) === "InvalidInstanceId")
          return { why: "Systems Manager has no running agent on that instance" };
        throw error;
      }
      for (;;) {
        await hooks.clock.sleep(askEveryMs, signal);
        const invocation = await getCommandInvocation({ CommandId, InstanceId }, signal).catch(
          (error: unknown): Invocation => {
            // It only shows up a moment after it was sent, and keeps running while we are throttled.
            if (codeOf(error) === "InvocationDoesNotExist" || isThrottled(error)) return { Status: "Pending" };
            throw error;
          },
        );
        const {
          Status = "",
          StatusDetails = Status,
          ResponseCode = -1,
          StandardOutputContent = "",
          StandardErrorContent = "",
        } = invocation;
        if (underWay.has(Status)) continue;
        if (ResponseCode < 0) return { why: `Systems Manager says ${StatusDetails}` };
        if (StandardOutputContent.length >= mostTold)
          return { why: `it printed more than the ${mostTold} characters that Systems Manager returns` };
        return {
          exitCode: ResponseCode,
          output: [StandardOutputContent, StandardErrorContent]
            .map((part) => part.trimEnd())
            .filter(Boolean)
            .join("\n"),
        };
      }
    },
    close() {
      sender.close();
      looker.close();
    },
  };
}
