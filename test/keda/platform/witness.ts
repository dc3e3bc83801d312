// What kubectl and an independent client see of a workload while firedrill runs.
import { watch } from "../../kubelets/autoscaling/witness.ts";
import { kubectlCommand } from "../../kubelets/cluster/api.ts";
import type { User } from "../../kubelets/cluster/index.ts";
import type { Shop } from "./shop.ts";

/** Each size that the Deployment is set to, and each count of its ready pods, without repeats. */
export async function watchSizes(shop: Shop, name: string) {
  const what = [`--namespace=${shop.name}`, "deployment", name];
  const lines = await watch(kubectlCommand, what, [".spec.replicas", ".status.readyReplicas"]);
  const changes = (field: number) => () =>
    lines.map(({ fields }) => Number(fields[field])).filter((one, index, all) => one !== all[index - 1]);
  return { desired: changes(0), ready: changes(1) };
}

/** @returns firedrill's exit code and output, and what kubectl saw of the Deployment meanwhile */
export async function runWitnessed(shop: Shop, user: User, deployment: string, args: readonly string[]) {
  const sizes = await watchSizes(shop, deployment);
  const { code, stdout, stderr } = await user.firedrill(...args);
  const seen = { code, output: stdout + stderr, desired: sizes.desired(), ready: sizes.ready() };
  if (process.env["FIREDRILL_TEST_SHOW"])
    console.log(`${seen.output}\nexit ${code}; kubectl: desired ${seen.desired.join()}, ready ${seen.ready.join()}`);
  return seen;
}
