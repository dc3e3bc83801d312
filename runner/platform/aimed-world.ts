import type { ProgramDestination } from "./programs/index.ts";
import type { World } from "./world.ts";

/** The world whose commands and plugins go to this destination. */
export async function aimedAt(world: World, destination: ProgramDestination): Promise<World> {
  const own = await world.programs();
  const access = own.aimedAt(destination);
  if (access === own) return world;
  const commands: World["commands"] = async () => {
    const client = await world.commands();
    return { ...client, run: (command, options) => client.run({ ...command, access }, options) };
  };
  return { ...world, programs: async () => access, commands };
}
