/**
 * The main program of a worker machine: the kubelet. It asks the metadata service who it is, and EC2 for its network
 * interface.
 */
import { createClient } from "./client/index.ts";
import { followSwitches } from "./switches.ts";
import { instanceMetadata as metadata } from "../ask-once.ts";
import { serveKubelet } from "./kubelet/server.ts";
import { startKubelet } from "./kubelet/index.ts";
import { retry } from "../time.ts";
import { apiUrl, clusterTimings, kubeletPort } from "./names.ts";
import { readSecrets } from "./secrets.ts";
import { allTexts, firstText, query, regionalApi } from "../query.ts";
import { clientPort, members } from "../names.ts";
import { command } from "../commands.ts";
import { messageOf } from "../errors.ts";

// Only loads and compiles the program, for the machines.
if (process.argv[2] === "--check") process.exit(0);

const timing = clusterTimings[process.argv[2] === "aws" ? "aws" : "fast"];
const log = (line: string): void => void process.stdout.write(`kubelet: ${line}\n`);
const secrets = readSecrets();

// A machine boots before the network it needs is ready.
const [instanceId, address, hostname, zone, region, instanceType] = await retry("metadata", log, () =>
  Promise.all(
    [
      "instance-id",
      "local-ipv4",
      "local-hostname",
      "placement/availability-zone",
      "placement/region",
      "instance-type",
    ].map(metadata),
  ),
);
const ec2 = regionalApi("ec2", region!);
const card = await retry("network interface", log, () =>
  query(ec2, "DescribeNetworkInterfaces", {
    "Filter.1.Name": "attachment.instance-id",
    "Filter.1.Value.1": instanceId!,
  }),
);
const node = {
  name: hostname!,
  instanceId: instanceId!,
  instanceType: instanceType!,
  zone: zone!,
  region: region!,
  address: address!,
  interfaceId: firstText(card, "networkInterfaceId") ?? "",
};
const connection = { server: apiUrl, token: secrets.tokens.kubelet, ca: secrets.ca, userAgent: `kubelet/${node.name}` };
let isNarrowed = false;
const switches = followSwitches(log, () => {
  if (isNarrowed === switches.isOn("one-zone-endpoint")) return;
  isNarrowed = !isNarrowed;
  const table = "table ip one-zone-endpoint";
  const rule = `tcp dport ${clientPort} dnat to ${members.at(-1)!.name}`;
  const chain = `${table} {\n chain pods { type nat hook prerouting priority dstnat; ${rule}; }\n}`;
  command("nft", ["-f", "-"], `${table}\ndelete ${table}\n${isNarrowed ? chain : ""}\n`).catch((error: unknown) =>
    log(`sabotage: ${messageOf(error)}`),
  );
});
const kubelet = await startKubelet({
  client: createClient(connection),
  impatientClient: createClient({ ...connection, timeoutMs: timing.leaseDurationSeconds * 500 }),
  ec2,
  node,
  secondaryAddresses: [...new Set(allTexts(card, "privateIpAddress"))].filter((each) => each !== address),
  timing,
  cgroup: process.argv[3] ?? "firedrill",
  sabotage: switches,
  log,
});
await serveKubelet(kubelet, {
  host: "0.0.0.0",
  port: kubeletPort,
  tls: { key: secrets.serverKey, cert: secrets.serverCertificate },
  log,
});
