/** `firedrill/testing`: the contract tests of a fault plugin. Everything here is a released interface. */
import { resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { ExpectedError } from "../core/index.ts";
import { checksFor } from "./contract/checks.ts";
import { checkDefinition, loadSubject } from "./contract/definition.ts";
import type { ContractOptions } from "./contract/options.ts";
import { NotRestored, runTrial } from "./contract/trial.ts";

export type { ContractOptions };

export interface ContractTest {
  readonly name: string;
  /** Rejects if the plugin breaks the contract. Either way, it first undoes what it has injected. */
  readonly run: () => Promise<void>;
}

/**
 * Tests that really inject a fault into one target, for any test framework:
 * `for (const { name, run } of await faultContract(file, options)) test(name, run)`.
 *
 * @param file the plugin; a path is relative to the working directory
 * @throws if it doesn't load, isn't a fault, or rejects the settings
 */
export async function faultContract(file: string | URL, options: ContractOptions): Promise<ContractTest[]> {
  const isUrl = file instanceof URL || file.startsWith("file:");
  const subject = await loadSubject(isUrl ? fileURLToPath(file) : resolve(file), options);
  // A framework may start the next test early, as after a timeout.
  let previous: Promise<unknown> = Promise.resolve();
  let isLeftBroken = false;
  const trials = checksFor(subject.description).map(([name, check]): ContractTest => ({
    name,
    run() {
      const result = previous.then(() => {
        if (isLeftBroken) throw new ExpectedError("not run: an earlier test could not restore what it had changed");
        return runTrial(subject, check);
      });
      previous = result.catch((error: unknown) => (isLeftBroken ||= error instanceof NotRestored));
      return result;
    },
  }));
  return [
    { name: "has a free name, described keys and a valid example", run: () => checkDefinition(subject) },
    ...trials,
  ];
}
