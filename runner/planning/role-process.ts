/** A role is held by a process, and its machine may run several servers of one program. */
import { listed } from "../core/index.ts";
import { portOfLookup, type Environment, type RoleLookup } from "../environment/index.ts";
import type { SeenProcess } from "../kinds/index.ts";

interface Holder {
  readonly role: string;
  readonly lookup: RoleLookup;
  /** The one of the lookup's `ports` that said yes. */
  readonly port: number | undefined;
}

/** What is wrong, or may be, with hitting this process for the role. */
export function doubtsAbout(
  { name, ports, siblingPorts }: SeenProcess,
  holder: Holder,
  environment: Environment,
): { objections: string[]; caveats: string[] } {
  const { role } = holder;
  const asked = portsAsked(holder, environment);
  if (siblingPorts.length === 0 || asked.some((port) => ports.includes(port))) return { objections: [], caveats: [] };
  const held = asked.find((port) => siblingPorts.includes(port));
  const all = [...ports, ...siblingPorts].sort((a, b) => a - b);
  if (held !== undefined)
    return {
      objections: [
        `${name} is not the ${role}: that is the one on port ${held} of the same machine; give process: { port: ${held} }`,
      ],
      caveats: [],
    };
  return {
    objections: [],
    caveats: [
      `the machine of ${name} holds the role ${role}, but runs that program on ports ${listed(all.map(String), 4)}; to be sure that the right process is hit, add ports to roleLookups.${role}`,
    ],
  };
}

/** A command may name its port anywhere, so each of its numbers could be one. */
function portsAsked({ lookup, port }: Holder, { commands = {} }: Environment): number[] {
  const known = port ?? portOfLookup(lookup);
  if (known !== undefined) return [known];
  const words = commands[lookup.command ?? ""]?.run ?? [];
  return words.flatMap((word) => word.match(/\b\d{2,5}\b/g) ?? []).map(Number);
}
