/**
 * The main program of a master machine: it keeps kube-apiserver, kube-controller-manager and kube-scheduler running,
 * ships the audit log, and is the cloud controller.
 */
import { mkdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { instanceMetadata } from "../ask-once.ts";
import { members, zones } from "../names.ts";
import { pause, retry } from "../time.ts";
import { paths } from "../mounts.ts";
import {
  apiServerFlags,
  controllerManagerFlags,
  controlPlaneFiles,
  filePaths,
  schedulerFlags,
} from "./assets/files.ts";
import { keepRunning, openAuditLog, type Service } from "./assets/keep-running.ts";
import { minorOf, type KubeProgram } from "./assets/programs.ts";
import { createClient, isApiFailure, type Client } from "./client/index.ts";
import { isGoneFromEc2, runCloudController } from "./cloud-controller.ts";
import { apiPort, clusterTimings, serviceCidr } from "./names.ts";
import { readSecrets } from "./secrets.ts";
import { followSwitches } from "./switches.ts";

// Only loads and compiles the program, for the machines.
if (process.argv[2] === "--check") process.exit(0);

const [, , profile, version = ""] = process.argv;
const timing = clusterTimings[profile === "aws" ? "aws" : "fast"];
const log = (line: string): void => void process.stdout.write(`${line}\n`);
const server = `https://127.0.0.1:${apiPort}`;
const secrets = readSecrets();
const switches = followSwitches(log);
// A machine boots before the network it needs is ready.
const metadata = (path: string): Promise<string> => retry("metadata", log, () => instanceMetadata(path));
const address = await metadata("local-ipv4");
const hostname = await metadata("local-hostname");
const zone = await metadata("placement/availability-zone");
const region = await metadata("placement/region");

for (const [file, text] of Object.entries(controlPlaneFiles(secrets, server))) {
  const path = filePaths[file as keyof typeof filePaths];
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, text, { mode: 0o600 });
}

function keep(name: KubeProgram, args: readonly string[], more: Pick<Service, "output" | "isStopped"> = {}): void {
  log(`service: starts ${name} ${args.join(" ")}`);
  keepRunning({ name, program: join(paths.kubeAssets, name), args, log, ...more }).catch((error: unknown) =>
    log(`service: ${String(error)}`),
  );
}

/** The controller manager gives up when no API server answers soon: it is started when one does. */
async function untilReady(client: Client): Promise<void> {
  for (;;) {
    try {
      await client.raw("GET", "/readyz");
      return;
    } catch (error) {
      if (!isApiFailure(error)) throw error;
      await pause(250);
    }
  }
}

const audit = openAuditLog({ folder: paths.audit, name: hostname.split(".")[0]!, log });
// One member per zone, different for each master: an API server opens a connection per resource to each member that it
// knows.
const turn = zones.findIndex(({ name }) => name === zone);
const etcd = zones.map((each) => members.filter((member) => member.zone.name === each.name)[turn]!.clientUrl);
keep(
  "kube-apiserver",
  apiServerFlags({ ...timing, minor: minorOf(version), etcd, address, port: apiPort, serviceCidr }),
  {
    output: (event) => void (switches.isOn("audit-lost") || audit(event)),
  },
);
const client = createClient({
  server,
  token: secrets.tokens.cloud,
  ca: secrets.ca,
  userAgent: "cloud-controller-manager",
});
await untilReady(client);
log(`service: kube-apiserver is ready on ${address}:${apiPort}`);
keep("kube-controller-manager", controllerManagerFlags(timing));
keep("kube-scheduler", schedulerFlags(timing), { isStopped: () => switches.isOn("no-reschedule") });
await runCloudController({ client, timing, isGone: isGoneFromEc2(region), log: (line) => log(`cloud: ${line}`) });
