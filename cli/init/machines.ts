/** What the parts of a platform that run on plain machines have in common. */
import { networkInterfaces } from "node:os";
import { resolve } from "node:path";
import { ExpectedError, messageOf } from "../../runner/core/index.ts";
import { lookAt, type WrittenEnvironment } from "./part.ts";

export type Machines = NonNullable<WrittenEnvironment["machines"]>;
export type Reach = NonNullable<WrittenEnvironment["reach"]>;

/** A line per machine, with a remedy if it can't be reached. */
export function loginsTo(machines: Machines, reach: Reach): Promise<string[]> {
  return lookAt({ reach, machines }, "machines", async (world) => {
    const client = await world.machines();
    return Promise.all(
      machines.map(async (machine) => {
        const { name, address } = machine;
        const where = `machine ${name}${name === address ? "" : ` at ${address}`}`;
        try {
          const { output } = await client.run({ id: name, name, address }, "id -u");
          return `${where}, ${reach.local ? "which is this one" : "reached by ssh"}${output === "0" ? "" : ", without root privileges"}`;
        } catch (error) {
          return `machine ${name}, but ${messageOf(error)} (no need to run init again afterwards)`;
        }
      }),
    );
  });
}

export function elsewhere(addresses: readonly string[]): string[] {
  const own = new Set(
    Object.values(networkInterfaces()).flatMap((addresses) => addresses!.map(({ address }) => address)),
  );
  return addresses.filter((address) => !isLoopback(address) && !own.has(address));
}

const isLoopback = (host: string): boolean => /^(127\.|localhost$|::1$)/.test(host);

export function loginOf(ssh: string | true): { readonly user?: string } {
  if (ssh === true) return {};
  const [, user] = /^([^@\s]+)@?$/.exec(ssh) ?? [];
  if (user === undefined) throw new ExpectedError(`--ssh is "${ssh}"; give the user to log in as, such as drills@`);
  return { user };
}

type Files = Partial<Record<"cacert" | "cert" | "key", string | undefined>>;

export function tlsFiles({ cacert: ca, cert, key }: Files): { ca?: string; cert?: string; key?: string } | undefined {
  const given = Object.entries({ ca, cert, key }).flatMap(([name, path]) =>
    path === undefined ? [] : [[name, resolve(path)]],
  );
  return given.length === 0 ? undefined : (Object.fromEntries(given) as { ca?: string });
}
