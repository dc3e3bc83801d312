import { basename, join } from "node:path";
import { entering } from "../enter.ts";
import { LabError } from "../errors.ts";
import { accountId, awsEndpoint, credentials, etcdRoot, members, region } from "../names.ts";
import { childrenOf } from "../procfs.ts";
import { findProgram, programPath } from "../programs.ts";
import { kubeconfigFile } from "../config.ts";
import { paths } from "../mounts.ts";
import { labFolder, runtimeFolder, type LabEntry } from "./registry.ts";

export interface Entrance {
  readonly program: string;
  readonly args: readonly string[];
  readonly env: Readonly<Record<string, string>>;
}

export function entrance(lab: LabEntry, argv: readonly string[], machine?: number): Entrance {
  const command = [...(machine === undefined ? [] : onMachine(machine)), ...pointed(argv)];
  const { args, variables } = entering(worldProcess(lab), command, { seesProcesses: true });
  return {
    program: findProgram("nsenter") ?? "nsenter",
    args,
    env: { ...inherited(), ...variables, ...labVariables(lab, argv) },
  };
}

/**
 * From the world into one of its machines, to the working folder if the machine has it: its /run and /var/lib are its
 * own.
 */
function onMachine(first: number): string[] {
  const start = 'cd "$1" 2> /dev/null || cd /; shift; exec "$@"';
  return [
    "nsenter",
    "-t",
    String(first),
    "-m",
    "-n",
    "-u",
    "-p",
    "--",
    "setpriv",
    "--pdeathsig",
    "TERM",
    "sh",
    "-c",
    start,
    "sh",
    process.cwd(),
  ];
}

/** Process 1 of the world. The lab's first process is its parent, and not in the world's PID namespace itself. */
function worldProcess(lab: LabEntry): number {
  const [world] = childrenOf(lab.process.pid);
  if (world === undefined)
    throw new LabError("not-up", `lab ${lab.name} has just ended; start it with: firedrill lab up`);
  return world;
}

function inherited(): Record<string, string> {
  return Object.fromEntries(
    Object.entries(process.env).filter((pair): pair is [string, string] => pair[1] !== undefined),
  );
}

/**
 * AWS's command line has supported `AWS_ENDPOINT_URL` only since 2.13, and Debian 12 has 2.9: it would call the real
 * AWS.
 */
function pointed(argv: readonly string[]): readonly string[] {
  const [program = "", ...args] = argv;
  if (basename(program) !== "aws" || args.some((argument) => argument.startsWith("--endpoint-url"))) return argv;
  return [program, "--endpoint-url", awsEndpoint, ...args];
}

function labVariables(lab: LabEntry, argv: readonly string[]): Record<string, string> {
  // etcdctl refuses to run when it gets its endpoints, or its user, in both ways.
  const named = argv.some((argument) => argument.startsWith("--endpoints"));
  return {
    PATH: `${paths.programs}:${programPath}`,
    ETCDCTL_API: "3",
    ...(named ? {} : { ETCDCTL_ENDPOINTS: members.map((member) => member.clientUrl).join(",") }),
    ...(lab.etcdAuth && !argv.some((argument) => argument.startsWith("--user"))
      ? { ETCDCTL_USER: `${etcdRoot.name}:${etcdRoot.password}` }
      : {}),
    AWS_ENDPOINT_URL: awsEndpoint,
    AWS_ACCESS_KEY_ID: credentials.accessKeyId,
    AWS_SECRET_ACCESS_KEY: credentials.secretAccessKey,
    AWS_DEFAULT_REGION: region,
    AWS_REGION: region,
    AWS_ACCOUNT_ID: accountId,
    AWS_EC2_METADATA_DISABLED: "true",
    ...(lab.kubernetes ? kubernetesVariables(lab.name) : {}),
    FIREDRILL_LAB: lab.name,
    FIREDRILL_RUNTIME_DIR: runtimeFolder(),
  };
}

/** kubectl caches by server name, which is the same in all labs: so the cache lives and dies with the lab. */
const kubernetesVariables = (lab: string): Record<string, string> => ({
  KUBECONFIG: join(labFolder(lab), kubeconfigFile),
  KUBECACHEDIR: join(labFolder(lab), "kubectl-cache"),
});
