import { pathText, type Path } from "../../scenarios/yaml-tree.ts";
import { eachValue } from "./each-value.ts";
import type { Environment } from "./environment.ts";

export interface NamedAddress {
  /** Its key, such as `aws.endpoint`; `etcd.endpoints[0]` in a list. */
  readonly key: string;
  readonly path: Path;
  readonly text: string;
}

/** All addresses that an environment file names, by the names of their keys. */
export function addressesIn(environment: Environment): NamedAddress[] {
  const found: NamedAddress[] = [];
  eachValue(environment, (value, path) => {
    const key = path.findLast((one) => typeof one === "string") ?? "";
    if (typeof value === "string" && /^(url|endpoints?)$/.test(key))
      found.push({ key: pathText(path), path, text: value });
  });
  return found;
}
