/** Fetches the Kubernetes programs that the lab and the tests run, unless this machine has them. */
import { LabError } from "../lab/errors.ts";
import { findKubeAssets } from "../lab/host/kube-assets.ts";

const say = (line: string): void => void process.stderr.write(`setup: ${line}\n`);

try {
  await findKubeAssets({ say });
} catch (error) {
  if (!(error instanceof LabError)) throw error;
  say(error.message);
  process.exitCode = 1;
}
