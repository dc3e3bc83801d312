// A running lab in the role of the reader's own platform.
import { labEnvironmentFile, labExec } from "../../lab/index.ts";
import { runtimeFolder } from "../../lab/host/registry.ts";
import type { Reader } from "../e2e/follow-page.ts";
import { typed } from "./adapt.ts";

/** A reader who has the lab's environment file under this name. */
export async function withEnvironment(lab: string, file: string): Promise<Reader> {
  return {
    before: typed(`install -D '${await labEnvironmentFile(lab)}' ${file}`),
    variables: { FIREDRILL_RUNTIME_DIR: runtimeFolder() },
  };
}

/** A reader in the lab's network, who has its credentials but no environment file yet. */
export async function withCredentials(lab: string, before = ""): Promise<Reader> {
  const { program, args, env } = await labExec(lab, ["bash"]);
  return { shell: [program, ...args], variables: env, before: typed("cd") + before };
}
