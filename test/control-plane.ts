// The control plane of every test cluster, whether on loopback or beside real kubelets.
import { spawn } from "node:child_process";
import { generateKeyPairSync } from "node:crypto";
import { once } from "node:events";
import { join } from "node:path";
import type { KubeProgram } from "../lab/kubernetes/assets/programs.ts";
import { put } from "./scratch.ts";

export type Flags = Readonly<Record<string, string | number | boolean>>;
type Command = readonly [program: KubeProgram, ...args: string[]];

export interface ControllerFlags {
  readonly controllerManager?: Flags;
  readonly scheduler?: Flags;
}

interface Options {
  /** For the credentials. */
  readonly folder: string;
  readonly etcd: readonly string[];
  readonly address: string;
  readonly port: number;
  readonly serviceRange: string;
  readonly tls: { readonly cert: string; readonly key: string };
  readonly users: readonly { readonly token: string; readonly user: string; readonly group?: string }[];
  /** The path of a controller's kubeconfig. */
  readonly kubeconfigOf: (program: KubeProgram) => string;
  readonly apiServer: Flags;
}

const command = (program: KubeProgram, flags: Flags): Command => [
  program,
  ...Object.entries(flags).map(([name, value]) => `--${name}=${value}`),
];

/** Writes the credentials, and returns the commands, for `startControlPlane` or a machine's boot script. */
export function defineControlPlane({ folder, tls, users, kubeconfigOf, ...options }: Options) {
  const { privateKey } = generateKeyPairSync("ec", { namedCurve: "P-256" });
  const signingKey = put(folder, "service-accounts.pem", privateKey.export({ type: "sec1", format: "pem" }));
  const tokens = users.map(({ token, user, group }) => `${[token, user, user, group].filter(Boolean).join()}\n`);
  // There is one of each, and nothing calls them.
  const controller = (program: KubeProgram, flags?: Flags): Command =>
    command(program, { kubeconfig: kubeconfigOf(program), "leader-elect": false, "secure-port": 0, ...flags });
  return {
    signingKey,
    apiServer: command("kube-apiserver", {
      "etcd-servers": options.etcd.join(),
      "advertise-address": options.address,
      "secure-port": options.port,
      "tls-cert-file": put(folder, "cert.pem", tls.cert),
      "tls-private-key-file": put(folder, "key.pem", tls.key),
      "token-auth-file": put(folder, "tokens.csv", tokens.join("")),
      "service-account-issuer": "https://kubernetes.default.svc",
      "service-account-key-file": signingKey,
      "service-account-signing-key-file": signingKey,
      "service-cluster-ip-range": options.serviceRange,
      "kubelet-preferred-address-types": "InternalIP",
      ...options.apiServer,
    }),
    controllers: ({ controllerManager, scheduler }: ControllerFlags): Command[] => [
      controller("kube-controller-manager", controllerManager),
      controller("kube-scheduler", scheduler),
    ],
  };
}

/**
 * Starts the API server at once, and the controllers on request. They end with this process at the latest.
 * @param programs the folder of a Kubernetes release
 */
export function startControlPlane(programs: string, options: Options) {
  const commands = defineControlPlane(options);
  let apiServer = start(programs, commands.apiServer);
  const controllers: (typeof apiServer)[] = [];
  const stopControllers = async (): Promise<void> => {
    await Promise.all(controllers.splice(0).map((controller) => controller.close()));
  };
  return {
    apiServer: () => apiServer,
    controllers,
    async restartApiServer(): Promise<void> {
      await apiServer.close();
      apiServer = start(programs, commands.apiServer);
    },
    startControllers: (flags: ControllerFlags): void => {
      controllers.push(...commands.controllers(flags).map((controller) => start(programs, controller)));
    },
    stopControllers,
    async close(): Promise<void> {
      await Promise.all([stopControllers(), apiServer.close()]);
    },
  };
}

function start(folder: string, [program, ...args]: Command) {
  // Garbage collection is a third of the start-up work.
  const child = spawn("setpriv", ["--pdeathsig", "KILL", join(folder, program), ...args], {
    stdio: ["ignore", "ignore", "pipe"],
    env: { GOGC: "400", PATH: process.env.PATH },
  });
  let said = "";
  child.stderr.setEncoding("utf8").on("data", (text: string) => (said = (said + text).slice(-4_000)));
  const ended = once(child, "close");
  return {
    child,
    lastWords: (): string => `${program} said last:\n${said}`,
    async close(): Promise<void> {
      child.kill("SIGKILL");
      await ended;
    },
  };
}
