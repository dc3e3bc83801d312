// kubectl, the AWS CLI and their SDKs act on whatever their files and variables say when they start. People switch
// those during a drill. So every command and plugin gets its own files, which lead where the run began.
import { homedir } from "node:os";
import { delimiter, join, resolve } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { writtenIn } from "../../../scenarios/schema.ts";
import { ExpectedError, messageOf } from "../../core/index.ts";
import { inCluster, snapshotOf, type Environment } from "../../environment/index.ts";
import { filesOf } from "../kubernetes/index.ts";
import { awsAtStart, pinNamedAccount, pinShellAccount } from "./aws-login.ts";
import { loginCopies, type Copies } from "./copies.ts";
import { startSchema, type ProgramDestination, type Pinned, type Proof, type Start } from "./destination.ts";
import { kubeconfigReader, pinKubeconfig } from "./kubeconfig.ts";

type Variables = NodeJS.ProcessEnv;

/** What one program is started with. */
export interface ProgramLogin {
  /** All of its variables. */
  readonly variables: Variables;
  /** Passes renewed credentials on to a program that keeps running. */
  refresh(): Promise<void>;
  /** Deletes its files. Closing the world does that too. */
  release(): void;
}

/** How the user's commands and plugins reach their cluster and AWS account. */
export interface ProgramAccess {
  readonly destination: ProgramDestination;
  /** @throws ExpectedError if the user's files have been switched, and no copies can be written */
  login(): Promise<ProgramLogin>;
  /**
   * The platforms of the destination that nothing here leads to, as one sentence each. Programs get no login for those,
   * but still run: most need neither.
   */
  withheld(): Promise<string[]>;
  /** Why the AWS login that programs get is proven not to be for the environment's account; empty if it isn't. */
  otherAccount(): Promise<string[]>;
  /** The same for the programs of another run, which began elsewhere. */
  aimedAt(destination: ProgramDestination): ProgramAccess;
}

/** The environment's kubeconfig, or else the one that kubectl would use in this shell. */
async function kubeconfigOf({ kubernetes }: Environment, { KUBECONFIG, HOME }: Variables): Promise<string> {
  const paths = kubernetes?.kubeconfig ?? (KUBECONFIG || join(HOME || homedir(), ".kube/config"));
  if (paths === inCluster) return paths;
  // Commands run in their own folders.
  return (await filesOf(paths)).map((path) => resolve(path)).join(delimiter);
}

/**
 * Where programs go. The first call for a snapshot looks at the shell, and records the answer in the snapshot. That
 * passes it on to a campaign's runs, and to whoever undoes a run's faults on this machine.
 */
export async function recordDestination(environment: Environment, variables: Variables): Promise<Start> {
  const snapshot = snapshotOf(environment);
  const kubeconfig = await kubeconfigOf(environment, variables);
  const [found, { login, ...aws }] = await Promise.all([
    kubeconfig === inCluster ? undefined : kubeconfigReader(kubeconfig, snapshot)(),
    awsAtStart(variables),
  ]);
  const context = found && (environment.kubernetes?.context ?? found.current);
  const start: Start = {
    destination: {
      ...(context && { kubernetes: { context, ...found.contexts.get(context)?.place } }),
      ...(!environment.aws && { aws: login }),
    },
    kubeconfig,
    contexts: Object.fromEntries([...(found?.contexts ?? [])].map(([name, { place }]) => [name, place])),
    ...aws,
  };
  const name = `destination of ${resolve(writtenIn(environment.limits) ?? environment.name)}`;
  return snapshot ? startSchema.parse(JSON.parse(snapshot.remember(name, JSON.stringify(start)))) : start;
}

export async function openProgramAccess(
  environment: Environment,
  shell: Variables,
  proofs: { readonly cluster: Proof; readonly account: Proof },
): Promise<ProgramAccess & { close(): void }> {
  const start = await recordDestination(environment, shell);
  const { kubernetes, aws } = environment;
  const copies = loginCopies(shell);
  const own = await kubeconfigOf(environment, shell);
  const namedAccount = aws && pinNamedAccount(aws, shell, proofs.account);
  const inPod = async (): Promise<Pinned> => ({ files: {}, variables: { KUBECONFIG: undefined }, isUnchanged: true });

  function accessTo(destination: ProgramDestination): ProgramAccess {
    const cluster =
      own === inCluster
        ? inPod
        : pinKubeconfig({
            sources: kubernetes ? [own] : [...new Set([start.kubeconfig, own])],
            wanted: destination.kubernetes ?? (kubernetes && start.destination.kubernetes),
            places: start.contexts,
            named: kubernetes && { context: kubernetes.context, proof: proofs.cluster },
            snapshot: snapshotOf(environment),
          });
    const account = namedAccount ?? pinShellAccount(destination.aws ?? start.destination.aws!, start, shell);
    const pin = () => Promise.all([cluster(), account()]);
    const access: ProgramAccess = {
      destination,
      async login() {
        const files = copies.create();
        const write = async (): Promise<Variables> =>
          Object.assign({}, shell, ...(await pin()).map((one) => variablesFor(one, files))) as Variables;
        const variables = Object.fromEntries(Object.entries(await write()).filter(([, value]) => value !== undefined));
        return { variables, refresh: async () => void (await write()), release: () => files.remove() };
      },
      withheld: async () => (await pin()).flatMap(({ withheld }) => withheld ?? []),
      // A credential_process may switch accounts by itself. The proof reads the user's files, not the copies.
      otherAccount: async () => ((await namedAccount?.())?.isUnchanged && (await proofs.account())) || [],
      aimedAt: (other) => (isDeepStrictEqual(other, destination) ? access : accessTo(other)),
    };
    return access;
  }

  const access = accessTo(start.destination);
  // What the files say now is what later states are compared with.
  await access.withheld();
  return Object.assign(access, { close: () => copies.removeAll() });
}

function variablesFor({ files, furtherPaths = {}, variables, isUnchanged }: Pinned, copies: Copies): Variables {
  try {
    const paths = Object.entries(files).map(([name, text]) => {
      const path = copies.write(name.toLowerCase(), text);
      return [name, furtherPaths[name] ? `${path}${delimiter}${furtherPaths[name]}` : path] as const;
    });
    return { ...variables, ...Object.fromEntries(paths) };
  } catch (error) {
    // A full disk stops no undo.
    if (isUnchanged) return variables;
    throw new ExpectedError(
      `${Object.keys(files).join(" and ")} no longer lead where the run began, and no copy can be written: ${messageOf(error)}`,
      undefined,
      { cause: error },
    );
  }
}
