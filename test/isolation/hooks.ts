// The last file that mocha loads, so that these hooks run after every clean-up.
import { takeRefused } from "./network.ts";
import { endLeftProcesses, keepProcessesOfHooks } from "./processes.ts";

async function findOffences(who: string, life: "test" | "tests"): Promise<Error | undefined> {
  const offences = [await endLeftProcesses(life), takeRefused()].filter((one) => one !== undefined);
  return offences.length === 0 ? undefined : new Error(offences.map((one) => `${who} ${one}`).join("\n"));
}

let refusedInHook: string | undefined;

export const mochaHooks = {
  beforeEach(): void {
    keepProcessesOfHooks();
    refusedInHook = takeRefused();
  },
  async afterEach(this: Mocha.Context): Promise<void> {
    this.timeout("60s");
    const own = await findOffences("The test", "test");
    const error = own ?? (refusedInHook && new Error(`A hook or a shared fixture before the test ${refusedInHook}`));
    // This fails the test. Throwing would fail the hook, and skip all later tests.
    if (error) (this.test as Mocha.Hook).error(error);
  },
  async afterAll(this: Mocha.Context): Promise<void> {
    this.timeout("60s");
    const files = new Set(this.test!.parent!.suites.map(({ file }) => file));
    const error = await findOffences(files.size === 1 ? `A hook of ${[...files].join()}` : "A hook", "tests");
    if (error) throw error;
  },
};
