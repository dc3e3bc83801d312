import { quoted } from "../../../scenarios/shell.ts";
import { ExpectedError } from "../../core/index.ts";
import type { Environment } from "../../environment/index.ts";
import { awsCommand, kubectl } from "../commands.ts";

export type SshSettings = NonNullable<NonNullable<Environment["reach"]>["ssh"]>;
export type KubernetesWay = NonNullable<NonNullable<Environment["reach"]>["kubernetes"]>;

export interface Ran {
  readonly exitCode: number;
  /** Its standard output and standard error. */
  readonly output: string;
}

export class MachineUnreachable extends ExpectedError {
  override readonly name = "MachineUnreachable";
}

export interface MachineRef {
  readonly id: string;
  readonly name: string;
  readonly address?: string | undefined;
}

/** A way to reach machines: a file next to this one, plus its lines in `client.ts`. */
export interface MachineWay {
  /**
   * Runs a script with the machine's `/bin/sh`, as root if possible.
   *
   * @throws MachineUnreachable when the machine stopped answering before the end; the signal's reason
   */
  run(machine: MachineRef, script: string, signal?: AbortSignal): Promise<Ran>;
  /** All machines are one computer, whatever they are called. */
  readonly isOneMachine?: true;
  close?(): Promise<void>;
}

/** The labels of our pods that give access to nodes. */
export const wayLabels = { "app.kubernetes.io/name": "firedrill", "app.kubernetes.io/component": "way" };
/** Annotations that tell a sweep whose pods those are. They are no ownership tags, as such a pod is no fault. */
export const wayOwnerKeys = { environment: "firedrill/environment", run: "firedrill/run" } as const;
/** `run` is undefined for a command that only looks, such as `plan`. */
export type WayOwner = { readonly environment: string; readonly run: string | undefined };
export const observerLabels = { ...wayLabels, "app.kubernetes.io/component": "observer" };
export const trialPodLabels = { ...wayLabels, "app.kubernetes.io/component": "trial-pod" };
export const routeHelperLabels = { ...wayLabels, "app.kubernetes.io/component": "route-helper" };

export function onMachineByHand(
  environment: Pick<Environment, "reach" | "aws" | "kubernetes">,
  machine: MachineRef,
  command: string,
): string {
  const { reach } = environment;
  if (reach?.ssh) return sshByHand(reach.ssh, machine, command);
  if (reach?.kubernetes) return podByHand(environment, reach.kubernetes, machine, command);
  return reach?.ssm
    ? awsCommand(
        environment,
        "ssm",
        "send-command",
        "--document-name",
        "AWS-RunShellScript",
        "--instance-ids",
        machine.id,
        "--parameters",
        `commands=${JSON.stringify([command])}`,
      )
    : command;
}

export const hostOf = ({ by }: SshSettings, { name, address }: MachineRef): string =>
  by === "name" ? name : (address ?? name);

export const ownOptions = ({ user, port, config }: SshSettings): string[] => [
  ...(config === undefined ? [] : ["-F", config]),
  ...(user === undefined ? [] : ["-l", user]),
  ...(port === undefined ? [] : ["-p", String(port)]),
];

export function sshByHand(settings: SshSettings, machine: MachineRef, command?: string): string {
  return ["ssh", ...ownOptions(settings), hostOf(settings, machine), ...(command === undefined ? [] : [command])]
    .map(quoted)
    .join(" ");
}

function podByHand(
  environment: Pick<Environment, "kubernetes">,
  { image }: KubernetesWay,
  { name }: MachineRef,
  command: string,
): string {
  const debug = kubectl(environment, "debug", `node/${name}`, "-it", `--image=${image}`, "--profile=sysadmin");
  return `${debug} -- chroot /host ${command.startsWith("sudo ") ? command.slice(5) : `sh -c ${quoted(command)}`}`;
}
