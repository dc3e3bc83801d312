/** Carries the variables that a command needs to find its lab into the lab, where they can no longer be looked up. */
const marker = "FIREDRILL_COMMAND_VARIABLES";

/** Call before entering the lab. */
export async function keepVariables(lab: string): Promise<void> {
  const { labExec } = await import("../../lab/index.ts");
  const { env } = await labExec(lab, ["sh"]);
  // A variable holds at most 128 KB, and the unchanged ones are inherited anyway.
  process.env[marker] = JSON.stringify(
    Object.fromEntries(Object.entries(env).filter(([name, value]) => process.env[name] !== value)),
  );
}

/** The measured command's variables: in a lab, as `firedrill lab exec` sets them; elsewhere, this process's own. */
export function commandVariables(own: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
  const { [marker]: kept, ...others } = own;
  return kept === undefined ? others : { ...others, ...(JSON.parse(kept) as NodeJS.ProcessEnv) };
}
