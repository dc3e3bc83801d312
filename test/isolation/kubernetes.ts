import { execFile } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";
import { outside } from "./network.ts";

const script = join(import.meta.dirname, "../../scripts/kubernetes-programs.ts");
let fetched: Promise<unknown> | undefined;

/** A lab fetches Kubernetes when it first needs it, which it can't do in isolation. Call this before. */
export const fetchKubernetes = (): Promise<unknown> =>
  (fetched ??= promisify(execFile)(...outside(process.execPath, script)));
