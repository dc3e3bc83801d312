// npm run kubelets
import { spawnSync } from "node:child_process";
import { kubectlCommand } from "./api.ts";
import { clusterAdmin, programPath } from "./layout.ts";
import { down, up } from "./lifecycle.ts";
import { namespaceAdmin } from "./namespace.ts";
import { from, onNode, type Command } from "./processes.ts";

const usage = `npm run -s kubelets -- <command>

  up [stacked]             installs what is missing, and starts the cluster; stacked runs etcd in a static pod on each node
  down                     removes it, or what a crash has left of it
  kubectl <args…>          runs kubectl with all rights
  kubeconfig [namespace]   prints the path of a kubeconfig with all rights, or with the admin role in one namespace
  laptop <command…>        runs a command where only the API server can be reached
  inside <command…>        runs a command where pods and Services can be reached too
  node <name> <command…>   runs a command on a node

Commands get all rights, unless they set KUBECONFIG: laptop env KUBECONFIG=<path> <command…>`;

function exec([program, ...args]: Command): void {
  // Never the caller's KUBECONFIG, which names some other cluster.
  const env = { ...process.env, KUBECONFIG: clusterAdmin, PATH: `${process.env.PATH}:${programPath}` };
  const { status, error } = spawnSync(program, args, { stdio: "inherit", env });
  if (error) throw error;
  process.exitCode = status ?? 1;
}

const say = (line: string): void => console.error(`kubelets: ${line}`);
const [command, ...args] = process.argv.slice(2);
const [first, ...rest] = args;
try {
  if (command === "up") await up(say, { isStacked: first === "stacked" }).then(() => say("the cluster is up"));
  else if (command === "down") await down();
  else if (command === "kubectl") exec(kubectlCommand(...args));
  else if (command === "kubeconfig") console.log(first === undefined ? clusterAdmin : await namespaceAdmin(first));
  else if (command === "laptop" || command === "inside") exec(from(command, ...args));
  else if (command === "node" && first !== undefined) exec(onNode(first, ...rest));
  else {
    console.error(usage);
    process.exitCode = 2;
  }
} catch (error) {
  say(error instanceof Error ? error.message : String(error));
  process.exitCode = 1;
}
