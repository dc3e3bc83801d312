import { z } from "zod";

const clusterPlace = z.object({
  /** Undefined if the kubeconfig doesn't define the context's cluster. */
  server: z.string().optional(),
  /** A digest of the cluster's CA. Clusters behind tunnels or private endpoints often share an address. */
  authority: z.string().optional(),
  namespace: z.string().optional(),
});
export type ClusterPlace = z.output<typeof clusterPlace>;

/**
 * The cluster and the AWS account that a run's programs act on. It is stored with undo records, so it has no
 * credentials. A journal may be forged, so it only chooses among the user's own logins, and never adds one.
 */
export const destinationSchema = z.object({
  kubernetes: clusterPlace.extend({ context: z.string() }).optional(),
  /** Left out if the environment file names the account. */
  aws: z
    .object({
      /** Undefined for credentials in variables. */
      profile: z.string().optional(),
      region: z.string().optional(),
      /** The account's id, or a digest of the login if that doesn't reveal its account. */
      owner: z.string(),
    })
    .optional(),
});
export type ProgramDestination = z.output<typeof destinationSchema>;

/** What a snapshot keeps of the shell that the run began in. It has no credentials either. */
export const startSchema = z.object({
  destination: destinationSchema,
  /** The kubeconfig's files, as `KUBECONFIG` lists them. */
  kubeconfig: z.string(),
  /** Where each context led, for programs that name one. */
  contexts: z.record(z.string(), clusterPlace),
  /** The variables that choose an AWS login, without keys. */
  awsVariables: z.record(z.string(), z.string()),
  /** The owner of each AWS profile, for programs that name one. */
  profiles: z.record(z.string(), z.string()),
});
export type Start = z.output<typeof startSchema>;

/** What a program needs to reach one platform of its destination. */
export interface Pinned {
  /** The text of each file, by the variable that names it. */
  readonly files: Readonly<Record<string, string>>;
  /** Paths that follow the file's own in its variable. */
  readonly furtherPaths?: Readonly<Record<string, string>>;
  /** Other variables to set, or to unset if undefined. */
  readonly variables: NodeJS.ProcessEnv;
  /** Whether the user's own files still lead to the destination, so that a program can do without the copies. */
  readonly isUnchanged: boolean;
  /** Why the program gets no login for this platform. */
  readonly withheld?: string | undefined;
}

/** Why the user's files now lead to another platform than the environment's. Undefined if that didn't answer. */
export type Proof = () => Promise<string[] | undefined>;

/** Whether it is the same platform. Asks once for each state of a login, as a probe may start many programs a second. */
export function provenOnce(ask: Proof) {
  const answers = new Map<string, ReturnType<Proof>>();
  return async (state: string, { mayRepeat = false } = {}): Promise<boolean | undefined> => {
    const answer = await answers.getOrInsertComputed(state, ask);
    if (answer === undefined && mayRepeat) answers.delete(state);
    return answer && answer.length === 0;
  };
}
