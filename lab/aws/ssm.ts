import { randomUUID } from "node:crypto";
import { background, type Cloud } from "./cloud.ts";
import { AwsError } from "./protocol/errors.ts";

interface Invocation {
  readonly instanceId: string;
  readonly status: "Pending" | "InProgress" | "Success" | "Failed" | "TimedOut";
  readonly details?: string;
  readonly exitCode: number;
  readonly output: string;
}

/** The service truncates output here. */
const mostOutput = 24_000;
const mostKept = 1_000;

const commands = new WeakMap<Cloud, Map<string, Invocation>>();

function commandsOf(cloud: Cloud): Map<string, Invocation> {
  let own = commands.get(cloud);
  if (!own) commands.set(cloud, (own = new Map()));
  return own;
}

interface Sent {
  readonly DocumentName?: string;
  readonly InstanceIds?: readonly string[];
  readonly Parameters?: { readonly commands?: readonly string[] };
  readonly TimeoutSeconds?: number;
}

/** Only for the shell script document and one instance. The agent fetches it over the instance's own network. */
function sendCommand(cloud: Cloud, body: unknown): object {
  const { DocumentName, InstanceIds = [], Parameters, TimeoutSeconds = 3_600 } = body as Sent;
  if (DocumentName !== "AWS-RunShellScript")
    throw new AwsError("InvalidDocument", `Document with name ${DocumentName} does not exist.`);
  const [instanceId, ...more] = InstanceIds;
  if (more.length > 0) throw new AwsError("ValidationException", "The lab sends a command to one instance at a time");
  if (instanceId === undefined || cloud.state.instances.get(instanceId)?.state !== "running")
    throw new AwsError(
      "InvalidInstanceId",
      `Instances [[${instanceId}]] not in a valid state for account ${cloud.accountId}`,
    );
  const CommandId = randomUUID();
  const own = commandsOf(cloud);
  const tell = (told: Omit<Invocation, "instanceId">): void => void own.set(CommandId, { instanceId, ...told });
  tell({ status: "Pending", exitCode: -1, output: "" });
  for (const id of own.keys()) if (own.size > mostKept) own.delete(id);
  background(cloud, `command ${CommandId}`, async () => {
    const ran = await cloud.hypervisor.run(instanceId, Parameters?.commands?.join("\n") ?? "", TimeoutSeconds * 1_000);
    if (ran)
      tell({
        status: ran.exitCode === 0 ? "Success" : "Failed",
        exitCode: ran.exitCode,
        output: ran.output.slice(0, mostOutput),
      });
    else tell({ status: "TimedOut", details: "DeliveryTimedOut", exitCode: -1, output: "" });
  });
  return { Command: { CommandId, DocumentName, InstanceIds, Status: "Pending" } };
}

function getCommandInvocation(cloud: Cloud, body: unknown): object {
  const { CommandId = "", InstanceId } = body as { readonly CommandId?: string; readonly InstanceId?: string };
  const found = commandsOf(cloud).get(CommandId);
  if (found?.instanceId !== InstanceId) throw new AwsError("InvocationDoesNotExist", "");
  const { status, details = status, exitCode, output } = found!;
  return {
    CommandId,
    InstanceId,
    Status: status,
    StatusDetails: details,
    ResponseCode: exitCode,
    StandardOutputContent: output,
    StandardErrorContent: "",
  };
}

export const commandActions = { SendCommand: sendCommand, GetCommandInvocation: getCommandInvocation };
