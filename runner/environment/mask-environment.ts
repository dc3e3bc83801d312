import { isSecretName } from "../../scenarios/passwords.ts";
import type { Scenario } from "../../scenarios/schema.ts";
import { masked } from "../core/index.ts";
import { eachValue } from "./each-value.ts";
import { isSecret } from "./environment-values.ts";
import type { Environment } from "./environment.ts";

/** The environment with its secrets replaced, whether or not they can be recognized by value. */
export function maskSecrets(environment: Environment): Environment {
  return eachValue(environment, (value, path) =>
    value !== undefined && isSecret(path) ? masked : value,
  ) as Environment;
}

/** The drill without the values of headers whose names suggest a secret, such as `authorization`. */
export function maskHeaders(scenario: Scenario): Scenario {
  return eachValue(scenario, (value, path) =>
    path.at(-2) === "headers" && isSecretName(String(path.at(-1))) ? masked : value,
  ) as Scenario;
}
