/** A suite is committed, so it can leave a private value to a variable: `${env:FIREDRILL_SET_WEB_HEADERS}`. */
import { ExpectedError } from "../../runner/core/index.ts";
import type { SuiteDrill } from "../../scenarios/suite.ts";

/** A pull request can edit a suite, which must not let it read the job's other secrets. */
const prefix = "FIREDRILL_SET_";

/** The variable for a service's parameter, such as `FIREDRILL_SET_WEB_HTTP_HEADERS`. */
export function variableFor(...names: readonly string[]): string {
  return prefix + names.join("_").toUpperCase().replaceAll(/\W/g, "_");
}

export const referenceTo = (variable: string): string => `\${env:${variable}}`;

/** @throws ExpectedError that asks for a variable which isn't set */
export function withAskedValues({ id, set }: SuiteDrill, variables: NodeJS.ProcessEnv): SuiteDrill["set"] {
  const entries = Object.entries(set).map(([name, written]) => {
    const variable = /^\$\{env:(\w+)\}$/.exec(String(written))?.[1];
    if (variable === undefined) return [name, written];
    if (!variable.startsWith(prefix))
      throw new ExpectedError(
        `drill ${id} takes ${name} from ${variable}, but a suite may only read variables whose names start with ${prefix}; rename it`,
      );
    if (!variables[variable])
      throw new ExpectedError(`drill ${id} needs a value for ${name}; set the variable ${variable} to it`);
    return [name, variables[variable]];
  });
  return Object.fromEntries(entries);
}
