import { spawn } from "node:child_process";
import { isAbsolute, resolve, sep } from "node:path";
import { branchCopyAround, ExpectedError, maskForProgram } from "../../core/index.ts";
import { scriptDigests, unhashedAmong } from "../../environment/index.ts";
import type { Variables } from "../proxy.ts";
import type { Given } from "./credentials.ts";
import { readKubeconfig, type Entry } from "./kubeconfig.ts";

/** A program that gives credentials, as `users[].user.exec` names it. */
export interface CredentialPlugin {
  readonly command: string;
  readonly args: readonly string[];
  readonly env: readonly { readonly name: string; readonly value: string }[];
  /**
   * Its working directory, if not the current one: that may be a pull request's checkout, with different scripts under
   * the same names.
   */
  readonly cwd: string | undefined;
  readonly apiVersion: string;
  readonly interactiveMode: InteractiveMode;
  /** The cluster information passed to it; undefined unless it asks for that. */
  readonly cluster: object | undefined;
  readonly installHint: string | undefined;
}

const interactiveModes = ["Never", "IfAvailable", "Always"] as const;
type InteractiveMode = (typeof interactiveModes)[number];
const group = "client.authentication.k8s.io/";
const versions = ["v1", "v1beta1", "v1alpha1"].map((version) => `${group}${version}`);

/** Longer than a person needs to log in with a browser; nothing that the harness starts runs forever. */
const longestMs = 5 * 60_000;
const longestAnswerBytes = 1024 * 1024;

export function pluginOf(exec: Entry, cluster: object): CredentialPlugin {
  const command = exec.text("command");
  if (command === undefined) throw exec.wrong("command", "is missing: give the program that prints credentials");
  const apiVersion = exec.text("apiVersion") ?? `${group}v1beta1`;
  if (!versions.includes(apiVersion))
    throw exec.wrong(
      "apiVersion",
      `is ${apiVersion}; give ${versions[0]} or ${versions[1]}, whichever the plugin speaks`,
    );
  const interactiveMode = exec.text("interactiveMode") ?? "IfAvailable";
  if (!isInteractiveMode(interactiveMode))
    throw exec.wrong("interactiveMode", `is ${interactiveMode}; give one of ${interactiveModes.join(", ")}`);
  return {
    // A path is relative to the kubeconfig's folder; a bare name is looked up in PATH.
    command: command.includes(sep) && !isAbsolute(command) ? resolve(exec.folder, command) : command,
    args: exec.texts("args"),
    env: exec.entries("env").map((variable) => {
      const name = variable.text("name");
      if (name === undefined) throw variable.wrong("name", "is missing");
      return { name, value: variable.text("value") ?? "" };
    }),
    cwd: branchCopyAround(exec.folder),
    apiVersion,
    interactiveMode,
    cluster: exec.flag("provideClusterInfo") ? cluster : undefined,
    installHint: exec.text("installHint"),
  };
}

function isInteractiveMode(text: string): text is InteractiveMode {
  return (interactiveModes as readonly string[]).includes(text);
}

/**
 * Runs the plugin, with this process's variables and its own. @throws ExpectedError with its output, or what is wrong
 * with its response
 */
export async function askPlugin(plugin: CredentialPlugin, variables: Variables): Promise<Given> {
  const { command, args, env, cwd, apiVersion, interactiveMode, cluster } = plugin;
  const interactive = interactiveMode !== "Never" && process.stdin.isTTY === true;
  if (interactiveMode === "Always" && !interactive)
    throw new ExpectedError(
      "it needs a terminal (interactiveMode Always), and there is none: log in first, or use non-interactive credentials",
    );
  const info = { kind: "ExecCredential", apiVersion, spec: { interactive, ...(cluster && { cluster }) } };
  const { promise, resolve: done, reject } = Promise.withResolvers<string>();
  const child = spawn(command, args, {
    cwd,
    env: {
      ...variables,
      ...Object.fromEntries(env.map(({ name, value }) => [name, value])),
      KUBERNETES_EXEC_INFO: JSON.stringify(info),
    },
    stdio: [interactive ? "inherit" : "ignore", "pipe", "pipe"],
    timeout: longestMs,
    killSignal: "SIGKILL",
  });
  const mask = maskForProgram(args, Object.fromEntries(env.map(({ name, value }) => [name, value])));
  const said = { out: "", err: "" };
  child.stdout.setEncoding("utf8").on("data", (text: string) => {
    said.out += text;
    if (said.out.length > longestAnswerBytes) child.kill("SIGKILL");
  });
  child.stderr.setEncoding("utf8").on("data", (text: string) => {
    said.err = (said.err + text).slice(-4_000);
    // Where to log in, for example.
    if (interactive) process.stderr.write(mask.text(text));
  });
  child.on("error", (error: NodeJS.ErrnoException) => {
    const hint = plugin.installHint === undefined ? "" : `: ${plugin.installHint.trim()}`;
    reject(
      new ExpectedError(error.code === "ENOENT" ? `${command} was not found${hint}` : error.message, undefined, {
        cause: error,
      }),
    );
  });
  child.on("close", (code, signal) => {
    if (code === 0) done(said.out);
    else
      reject(
        new ExpectedError(
          mask.text(said.err).trim() || `it ended with ${code === null ? signal : `exit code ${code}`}`,
        ),
      );
  });
  return readAnswer(await promise, apiVersion);
}

interface ExecCredential {
  readonly apiVersion?: unknown;
  readonly status?: {
    readonly token?: unknown;
    readonly clientCertificateData?: unknown;
    readonly clientKeyData?: unknown;
    readonly expirationTimestamp?: unknown;
  } | null;
}

/** @throws SyntaxError when it is not JSON; its text may have the token in it */
function readAnswer(text: string, wanted: string): Given {
  const { apiVersion, status } = (JSON.parse(text) ?? {}) as ExecCredential;
  if (apiVersion !== undefined && apiVersion !== wanted)
    throw new ExpectedError(
      `it answers in ${String(apiVersion)}, but the kubeconfig says ${wanted}: make apiVersion the same`,
    );
  const { token, clientCertificateData: cert, clientKeyData: key, expirationTimestamp: until } = status ?? {};
  const texts = [token, cert, key].map((value) => (typeof value === "string" && value !== "" ? value : undefined));
  if (texts.every((value) => value === undefined))
    throw new ExpectedError("its answer has neither a token nor a certificate with its key");
  if ((texts[1] === undefined) !== (texts[2] === undefined))
    throw new ExpectedError("its answer has only one of certificate and key");
  const expiresMs = typeof until === "string" ? Date.parse(until) : undefined;
  if (Number.isNaN(expiresMs)) throw new ExpectedError("its expirationTimestamp is not a time");
  return { credentials: { token: texts[0], cert: texts[1], key: texts[2] }, expiresMs };
}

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
  // Raw, because both are passed to a shell as they are.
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

/** The file that a context's user sends as its token, and the server that gets it; undefined if there is none. */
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
