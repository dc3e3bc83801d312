import { execFileSync } from "node:child_process";
import { chmod, mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Node } from "../../runner/core/index.ts";
import { realClock } from "../../runner/core/clock.ts";
import { reachByKubernetes } from "../../runner/platform/machines/kubernetes.ts";
import { readsScript } from "../../runner/platform/machines/shell.ts";
import { reachBySsh } from "../../runner/platform/machines/ssh.ts";
import { reachBySsm } from "../../runner/platform/machines/ssm.ts";
import type { KubernetesClient } from "../../runner/platform/kubernetes/client.ts";
import type { MachineWay } from "../../runner/platform/machines/way.ts";
import type { OwnMachine } from "./own-kernel.ts";

export const ways = ["ssh", "ssm", "kubernetes", "local"] as const;
export type Way = (typeof ways)[number];

interface OpenWay extends Pick<MachineWay, "run"> {
  /** As if the harness, its watchdog and the network had all vanished at once. */
  sever(): Promise<void>;
}

/**
 * The product's transports to a machine with its own kernel. `ssh` is real, over a pipe and a serial line; for AWS and Kubernetes,
 * only what their agent and kubelet do on the machine is.
 */
export function openWay(way: Way, machine: OwnMachine): Promise<OpenWay> {
  return { ssh: overSsh, ssm: overSsm, kubernetes: overKubernetes, local: overLocal }[way](machine);
}

async function overSsh(machine: OwnMachine): Promise<OpenWay> {
  const folder = await mkdtemp(join(tmpdir(), "own-ssh-"));
  const path = (name: string): string => join(folder, name);
  for (const key of ["host", "user"])
    execFileSync("ssh-keygen", ["-q", "-t", "ed25519", "-N", "", "-C", "own", "-f", path(key)]);
  await writeFile(path("known_hosts"), `* ${await readFile(path("host.pub"), "utf8")}`);
  await writeFile(
    path("connect"),
    `#!${process.execPath}\nconst line = require('net').connect(${JSON.stringify(path("socket"))});\nprocess.stdin.pipe(line).pipe(process.stdout);\n`,
  );
  await chmod(path("connect"), 0o755);
  await writeFile(
    path("config"),
    `Host *\n  User root\n  IdentityFile ${path("user")}\n  IdentitiesOnly yes\n  UserKnownHostsFile ${path("known_hosts")}\n  GlobalKnownHostsFile none\n  StrictHostKeyChecking yes\n  ProxyCommand ${path("connect")}\n`,
    { mode: 0o600 },
  );
  await machine.sh(`mkdir -p -m 755 /run/sshd /run/own
echo 'root:x:0:0:root:/:/bin/sh' | cat - /etc/passwd > /run/own/passwd
echo 'root:*:::::::' > /run/own/shadow
cat > /run/own/host <<'end'\n${await readFile(path("host"), "utf8")}end
cat > /run/own/authorized <<'end'\n${await readFile(path("user.pub"), "utf8")}end
chmod 600 /run/own/host
mkfifo ${machine.lines.map((_, index) => `/run/own/input-${index}`).join(" ")}`);

  const free = [...machine.lines.entries()];
  const severing = new AbortController();
  const server = createServer((socket) => {
    const [index, line] = free.shift() ?? [];
    if (!line) return void socket.destroy();
    const [tty, input] = [`/dev/tty${index! + 2}`, `/run/own/input-${index}`];
    const fail = (error: unknown): void => void socket.destroy(error as Error);
    machine
      .sh(`stty -F ${tty} raw -echo
exec unshare --mount sh -c 'mount --bind /run/own/passwd /etc/passwd; mount --bind /run/own/shadow /etc/shadow
exec /usr/sbin/sshd -i -f /dev/null -h /run/own/host -o AuthorizedKeysFile=/run/own/authorized -o StrictModes=no -o UsePAM=no' <> ${input} > ${tty} 2> /run/own/log`)
      .catch(fail);
    // A serial line of User-mode Linux stops reading for good when some 8 KB come at once.
    let written: Promise<unknown> = Promise.resolve();
    const toMachine = (bytes: Buffer): void => {
      written = written.then(() => machine.sh(`echo ${bytes.toString("base64")} | base64 -d > ${input}`)).catch(fail);
    };
    socket.on("error", () => {});
    socket.on("data", toMachine);
    line.pipe(socket);
    severing.signal.addEventListener("abort", () => {
      socket.off("data", toMachine);
      line.unpipe(socket);
    });
  });
  await new Promise<void>((done) => server.listen(path("socket"), done));
  const way = reachBySsh({ config: path("config"), by: "name" }, { variables: process.env, clock: realClock });
  return {
    run: way.run,
    async sever() {
      severing.abort();
      await way.close!();
      server.close();
      await rm(folder, { recursive: true, force: true });
    },
  };
}

/** The agent of Systems Manager runs a document's lines as root. */
async function overSsm(machine: OwnMachine): Promise<OpenWay> {
  const way = reachBySsm(async () => ({
    run: (_instance, script) => machine.exec(["/bin/sh", "-c", script]),
    close() {},
  }));
  return { run: way.run, async sever() {} };
}

/** A kubelet starts programs in their pod's control group, and kills them all with the pod. */
async function overKubernetes(machine: OwnMachine): Promise<OpenWay> {
  const pod = "/sys/fs/cgroup/kubepods/way";
  await machine.sh(`mkdir -p ${pod}`);
  const client: Partial<KubernetesClient> = {
    nodes: async () => [{ name: "peer-1", instanceId: "i-1" } as Node],
    all: async () => [],
    create: async () => ({ metadata: { name: "way", uid: "way" } }) as never,
    find: async () => ({ status: { phase: "Running" } }) as never,
    exec: ({ command, input }) =>
      machine.exec(["/bin/sh", "-c", `echo 0 > ${pod}/cgroup.procs; exec "$@"`, "sh", ...command], input),
    deletePod: async () => void (await machine.sh(`echo 1 > ${pod}/cgroup.kill`)),
  };
  const way = reachByKubernetes(
    { image: "busybox", namespace: "kube-system" },
    { connect: async () => client as KubernetesClient, clock: realClock },
  );
  return { run: way.run, sever: () => way.close!() };
}

/** A shell of the machine itself, as `reach.local` starts it. */
async function overLocal(machine: OwnMachine): Promise<OpenWay> {
  return {
    run: (_machine, script) => machine.exec(["/bin/sh", "-c", readsScript], `(\n${script}\n) < /dev/null 2>&1\n`),
    async sever() {},
  };
}
