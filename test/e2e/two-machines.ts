import { spawn, spawnSync, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import type { Instance } from "../../runner/core/index.ts";
import type { Fault } from "../../runner/kinds/index.ts";
import { runThrough } from "../../runner/platform/machines/shell.ts";
import { clientOf, type MachinesClient } from "../../runner/platform/machines/client.ts";
import { FakeAws } from "../runner/faults/aws/fake-aws.ts";
import { underTest, type UnderTest } from "../runner/faults/fault-under-test.ts";
import type { SimulatedClock } from "../runner/simulated-clock.ts";
import { withTools, type Toolset } from "../toolsets.ts";

export const addresses = { here: "10.9.0.1", there: "10.9.0.2" } as const;
export type Machine = keyof typeof addresses;
const both = ["here", "there"] as const;

/** Two connected machines, made of namespaces, each with its own network and `/run`. */
export interface TwoMachines {
  start(machine: Machine, ...command: readonly string[]): ChildProcess;
  /** A machine's first process, which has its namespaces. */
  pid(machine: Machine): number;
  on(machine: Machine, ...command: readonly string[]): readonly [string, readonly string[]];
  /** Whether a shell script succeeds on a machine. */
  can(machine: Machine, script: string): boolean;
  /**
   * @param from firedrill's address, if it is connected by SSH
   * @param more other machines' addresses by name
   * @param listed a machine that the environment file lists
   */
  underTest(fault: Fault, from?: string, more?: Readonly<Record<string, string>>, listed?: Machine): UnderTest;
  end(): Promise<void>;
}

export async function twoMachines(toolset?: Toolset): Promise<TwoMachines> {
  // Root of a user namespace may do less than root.
  const isRoot = process.getuid?.() === 0;
  const inside = (pid: number | undefined): string[] => [
    "nsenter",
    "--target",
    String(pid),
    ...(isRoot ? [] : ["--user", "--preserve-credentials"]),
    "--net",
    "--mount",
    "--",
  ];
  const here = await hold(["unshare", ...(isRoot ? [] : ["--map-root-user"]), "--net", "--mount"]);
  const there = await hold([...inside(here.pid), "unshare", "--net", "--mount"]);
  const started: ChildProcess[] = [there, here];
  const on = (machine: Machine, ...command: readonly string[]): readonly [string, readonly string[]] => {
    const [program, ...args] = [...inside({ here, there }[machine].pid), ...command];
    return [program!, args];
  };
  const can = (machine: Machine, script: string): boolean =>
    spawnSync(...on(machine, "sh", "-c", `PATH=$PATH:/usr/sbin:/sbin\n${script}`)).status === 0;
  const arranged = [
    can("here", `ip link add eth0 type veth peer name eth0 netns ${there.pid}`),
    ...both.map((machine) =>
      can(
        machine,
        `mount -t tmpfs tmpfs /run && ip link set lo up && ip addr add ${addresses[machine]}/24 dev eth0 && ip link set eth0 up`,
      ),
    ),
  ];
  if (arranged.includes(false)) throw new Error("the network between the two machines could not be made");

  return {
    can,
    on,
    pid: (machine) => ({ here, there })[machine].pid!,
    start(machine, ...command) {
      const child = spawn(...on(machine, ...command), { stdio: ["pipe", "pipe", "inherit"] });
      started.unshift(child);
      return child;
    },
    underTest(fault, from, more, listed) {
      const variables = { ...process.env, SSH_CONNECTION: from && `${from} 50000 ${addresses.here} 22` };
      const client = clientOf({
        run: ({ name }, script, signal) =>
          runThrough(...on(name as Machine, "/bin/sh", "-s"), withTools(script, toolset), { signal, variables }),
      });
      return onTwoMachines(fault, client, undefined, more, listed);
    },
    async end() {
      for (const child of started) {
        child.stdin!.end();
        child.kill();
        if (child.exitCode === null && child.signalCode === null) await once(child, "exit");
      }
    },
  };
}

/** A fault on the two machines, through a client. */
export function onTwoMachines(
  fault: Fault,
  client: MachinesClient,
  clock?: SimulatedClock,
  more: Readonly<Record<string, string>> = {},
  listed?: Machine,
): UnderTest {
  const aws = new FakeAws(
    Object.entries({ ...addresses, ...more }).map(([name, address], index): Instance => ({
      id: `i-${index + 1}`,
      name,
      zone: "eu-west-1a",
      state: "running",
      address,
      tags: {},
      roles: [],
      group: undefined,
      volumes: [],
    })),
  );
  const world = aws.world();
  const environment = {
    ...world.environment,
    ...(listed && {
      machines: [{ name: listed, address: addresses[listed], zone: "eu-west-1a", roles: [], tags: {} }],
    }),
  };
  return underTest(fault, aws, { ...world, environment, machines: async () => client }, clock);
}

/** A shell that keeps new namespaces alive. */
async function hold([command, ...args]: readonly string[]): Promise<ChildProcess> {
  const child = spawn(command!, [...args, "sh", "-c", "echo up; exec cat"], { stdio: ["pipe", "pipe", "inherit"] });
  await once(child.stdout, "data");
  return child;
}
