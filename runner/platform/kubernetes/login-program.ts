import { maskForProgram } from "../../core/index.ts";
import { scriptDigests, unhashedAmong } from "../../environment/index.ts";
import { readKubeconfig, type Entry } from "./kubeconfig.ts";
import { pluginOf } from "./plugin.ts";

/**
 * The program that a context's user logs in with: an exec plugin, or the command of an old auth provider.
 *
 * @returns its command line without secrets, plain data that identifies all of it, and the scripts that this can't
 *   cover; undefined if there is none
 * @throws ExpectedError when the kubeconfig can't be read
 */
export async function loginProgram(
  kubeconfig: string,
  context: string,
): Promise<
  { readonly shown: readonly string[]; readonly is: unknown; readonly unhashed: readonly string[] } | undefined
> {
  const { user } = await partsOf(kubeconfig, context);
  // Raw, as the library takes them: it passes both to a shell.
  const { "cmd-path": path, "cmd-args": args } = {
    ...(user?.entry("auth-provider")?.raw("config") as Record<string, unknown> | undefined),
  };
  if (path) {
    const words = `${path as string} ${(args ?? "") as string}`.trim().split(/\s+/);
    const scripts = await scriptDigests(words, { program: ".", args: "." });
    return { shown: words, is: [path, args, scripts], unhashed: unhashedAmong(scripts) };
  }
  const exec = user?.entry("exec");
  if (!exec) return undefined;
  const plugin = pluginOf(exec, {});
  const words = [exec.text("command")!, ...plugin.args];
  const mask = maskForProgram(plugin.args, Object.fromEntries(plugin.env.map(({ name, value }) => [name, value])));
  const scripts = await scriptDigests(words, { program: exec.folder, args: "." });
  return {
    shown: [...plugin.env.map(({ name, value }) => `${name}=${value}`), ...words].map((word) => mask.text(word)),
    is: [plugin.command, plugin.args, plugin.env, scripts],
    unhashed: unhashedAmong(scripts),
  };
}

/**
 * The file whose text the user of a context sends as its token, and where to; undefined where there is none.
 *
 * @throws ExpectedError when the kubeconfig can't be read
 */
export async function sentTokenFile(
  kubeconfig: string,
  context: string,
): Promise<{ readonly file: string; readonly to: readonly string[] } | undefined> {
  const { user, cluster } = await partsOf(kubeconfig, context);
  const file = user?.path("tokenFile") ?? user?.path("token-file");
  return file === undefined
    ? undefined
    : { file, to: ["server", "proxy-url"].flatMap((key) => cluster?.text(key) ?? []) };
}

async function partsOf(kubeconfig: string, context: string): Promise<Record<"user" | "cluster", Entry | undefined>> {
  const { contexts, users, clusters } = await readKubeconfig(kubeconfig);
  const names = contexts.get(context)?.entry("context");
  return {
    user: users.get(names?.text("user") ?? "")?.entry("user"),
    cluster: clusters.get(names?.text("cluster") ?? "")?.entry("cluster"),
  };
}
