import { messageOf } from "../../runner/core/index.ts";
import type { World } from "../../runner/platform/index.ts";
import { deleteLeftSecrets, findLeftKeys, kubectl, type Swept } from "../../runner/recovery/index.ts";

/** Further runs are only counted. */
const mostRuns = 10;

/**
 * What dead runs left behind apart from faults: their watchdogs' Secrets, which are deleted, and their probes' keys in
 * etcd.
 *
 * @param isUndone whether all faults are undone: until then a watchdog may need its Secret
 * @returns what a human has to delete
 */
export async function clearRemains(
  world: World,
  isUndone: boolean,
  say: (text: string, line: object) => void,
): Promise<Swept["forHuman"]> {
  const stuck = isUndone ? tellOfSecrets(await deleteLeftSecrets(world), world, say) : [];
  try {
    const left = await findLeftKeys(world);
    for (const { run, count, todo } of left.slice(0, mostRuns))
      note(
        `run ${run} has keys in etcd (${count}), which are left alone, as another environment may have the same prefix; once it is over, delete them with: ${todo}`,
      );
    if (left.length > mostRuns) note(`${left.length - mostRuns} more runs have keys in etcd`);
  } catch (error) {
    note(`could not search for keys that probes may have left in etcd: ${messageOf(error)}`);
  }
  return stuck;
}

function tellOfSecrets(
  left: Awaited<ReturnType<typeof deleteLeftSecrets>>,
  { environment }: World,
  say: (text: string, line: object) => void,
): Swept["forHuman"] {
  if (typeof left === "string") {
    note(
      `could not search for Secrets that watchdogs may have left in namespace ${environment.watchdog?.job.namespace}: ${left}`,
    );
    return [];
  }
  return left.flatMap(({ name, namespace, run, failure }) => {
    if (failure !== undefined)
      return [
        {
          what: `Secret ${namespace}/${name}`,
          why: `the watchdog of run ${run} left it, and it could not be deleted: ${failure}`,
          todo: kubectl(environment, "-n", namespace, "delete", "secret", name),
        },
      ];
    say(`deleted the Secret ${name} in namespace ${namespace}, left by the watchdog of run ${run}`, {
      type: "secret",
      name,
      namespace,
      run,
    });
    return [];
  });
}

function note(text: string): void {
  process.stderr.write(`${text}\n`);
}
