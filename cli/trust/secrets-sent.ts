import {
  addressesIn,
  readEnvironment,
  settingsIn,
  storeBucket,
  type Environment,
} from "../../runner/environment/index.ts";
import { pathText } from "../../scenarios/yaml-tree.ts";
import { mask } from "../terminal/output.ts";
import { readUnlessOwn, type Program } from "./programs.ts";

/**
 * The user's own secrets that an environment file would send to addresses of its choosing. They are agreed to like
 * programs.
 */
export async function secretsSentBy({
  environment,
  file,
}: {
  environment: Environment;
  file: string;
}): Promise<Program[]> {
  const { aws, store } = environment;
  // All of them: one part's addresses may be discovered through another's.
  const reached = whatIsReached(environment, "value");
  const kubeconfigs = settingsIn(environment)
    .filter(({ declared }) => declared.is === "path" && declared.format === "kubeconfig")
    .map(({ value, section }) => ofKubeconfig(String(value), String(section["context"])));
  return [
    ...(await referencesIn(file)).map(({ key, reference }) => ({
      says: `${key}: ${reference}${destinationOf(key, environment)}`,
      is: [key, reference, reached],
    })),
    ...settingsIn(environment)
      .filter(({ declared }) => declared.sends !== undefined)
      .map(({ name, value, declared }) => ({
        says: `${name}: ${declared.sends} ${String(value)}${destinationOf(name, environment)}`,
        is: [name, value, reached],
      })),
    ...[aws, typeof store === "object" ? storeBucket(environment)?.access : undefined].flatMap((one) =>
      one?.endpoint !== undefined && !one.credentials
        ? [{ says: `your AWS credentials, to ${one.endpoint}`, is: [one.profile ?? null, one.endpoint] }]
        : [],
    ),
    ...(await Promise.all(kubeconfigs)).flat(),
  ];
}

/**
 * The `${env:…}` and `${file:…}` that stand for secrets. Found by the loader, since YAML has many ways to spell them.
 */
export async function referencesIn(file: string): Promise<{ key: string; reference: string }[]> {
  const found: { key: string; reference: string }[] = [];
  await readEnvironment(file, {
    variables: process.env,
    mask,
    onReference: (key, reference) => void found.push({ key, reference }),
  });
  return found;
}

/** The addresses in the sections around a secret, as the end of a sentence. */
function destinationOf(key: string, environment: Environment): string {
  const around = addressesIn(environment).filter(({ path }) => key.startsWith(`${pathText(path.slice(0, -1))}.`));
  return around.length === 0 ? "" : `, to ${around.map(({ shown }) => shown).join(", ")}`;
}

/** @param form `value` has the whole addresses, which may contain credentials */
export function whatIsReached(environment: Environment, form: "shown" | "value" = "shown"): string[] {
  const { aws, kubernetes, reach, machines = [] } = environment;
  return [
    ...new Set([
      ...addressesIn(environment).map((address) => address[form]),
      ...(aws && aws.endpoint === undefined ? ["AWS"] : []),
      ...(kubernetes ? [`the cluster of ${kubernetes.kubeconfig}`] : []),
      ...(reach?.local ? ["this machine"] : reach && machines.length > 0 ? ["its machines"] : []),
    ]),
  ];
}

async function ofKubeconfig(kubeconfig: string, context: string): Promise<Program[]> {
  const { sentTokenFile } = await import("../../runner/platform/index.ts");
  const token = await readUnlessOwn(kubeconfig, () => sentTokenFile(kubeconfig, context));
  return token
    ? [{ says: mask.text(`${kubeconfig}: the file ${token.file}, to ${token.to.join(" through ")}`), is: token }]
    : [];
}
