import { ExpectedError, type Clock, type Mask } from "../core/index.ts";
import { inCluster, ownNamespace, snapshotOf, type Environment, type EnvironmentPart } from "../environment/index.ts";
import { callPace, type AwsHooks, type AwsLink, type CallCounts } from "./aws/index.ts";
import { changeFeed } from "./changes.ts";
import { lookupBy } from "./network.ts";
import type { KubernetesConnection, KubernetesOptions, LoadedKubeconfig } from "./kubernetes/index.ts";
import { ownHost, type OwnHost } from "./own-host.ts";
import type { ProgramAccess } from "./programs/index.ts";
import type { Variables } from "./proxy.ts";
import { connectStores } from "./stores.ts";
import type { ObserverPool } from "./observers/index.ts";

/** Where the harness itself runs, if it is a pod, according to the downward API. Undefined: not provided. */
export interface OwnPlace {
  readonly pod?: string | undefined;
  readonly namespace?: string | undefined;
  readonly node?: string | undefined;
  readonly zone?: string | undefined;
}

export interface ConnectOptions {
  /** The run's id, for the user agent that audit logs show; left out by commands that belong to no run. */
  readonly run?: string | undefined;
  readonly version: string;
  readonly clock: Clock;
  readonly mask: Mask;
  /** Tells the user what `close` couldn't remove. A run's journal is closed by then. */
  readonly warn?: ((line: string) => void) | undefined;
  /** It is given its tokens, and never logs in. */
  readonly isObserver?: boolean;
  readonly observerPool?: ObserverPool | undefined;
  readonly ownPlace?: OwnPlace | undefined;
  /** This process's variables: proxy and certificate settings are honoured the way the platforms' own tools do. */
  readonly variables?: Variables;
  /**
   * Overrides how AWS and Kubernetes are reached, ignoring this machine's variables and files, so that requests needn't
   * go to sockets.
   */
  readonly links?: { aws?(): Promise<AwsLink>; kubernetes?(): Promise<LoadedKubeconfig> } | undefined;
}

const throttledEveryMs = 5000;

/**
 * The list of all clients: to add one, add its file and a line here. Each is imported by its own path rather than
 * through its folder's index, so that nothing loads or connects before it is needed.
 */
export function connect(
  environment: Environment,
  { run, version, clock, mask, ownPlace, variables = {}, links = {}, isObserver, observerPool, warn }: ConnectOptions,
) {
  const pace = callPace(clock);
  const agent: [string, string][] = [
    ["firedrill", version],
    ...(run === undefined ? [] : [["run", run] as [string, string]]),
  ];
  const userAgent = agent.map((words) => words.join("/")).join(" ");
  const snapshot = snapshotOf(environment);
  const notes = notesFor(clock);
  const changes = changeFeed();
  const part = <Name extends EnvironmentPart>(name: Name): NonNullable<Environment[Name]> => {
    const settings = environment[name];
    if (settings) return settings;
    throw new ExpectedError(`environment ${environment.name} has no ${name} section, which this needs`);
  };
  const closers: (() => Promise<unknown>)[] = [];
  /** For clients that need other clients to clean up. */
  const firstClosers: typeof closers = [];
  /** Creates a client on first use; later callers get the same one. */
  const client = <T extends object>(make: () => Promise<T>, among = closers): (() => Promise<T>) =>
    once(async () => {
      const made = await make();
      if ("close" in made) among.push(async () => (made as { close(): unknown }).close());
      return made;
    });
  const openLink =
    links.aws ?? (async () => (await import("./aws/link.ts")).linkToAws(part("aws"), { variables, mask }));
  const hooks: AwsHooks = {
    userAgent: agent,
    turn: (call) => pace.turn(call),
    mask,
    throttled: notes.throttled,
    changed: changes.tell,
    clock,
    variables,
    link: once(openLink),
  };
  const dns = client(async () => (await import("./dns/client.ts")).connectDns(environment.dns?.server, variables));
  const ssm = client(async () => (await import("./aws/ssm.ts")).connectSsm(part("aws"), hooks));
  const openKubernetes = async () =>
    (await import("./kubernetes/client.ts")).connectKubernetes(part("kubernetes"), {
      userAgent,
      clock,
      mask,
      changed: changes.tell,
      variables,
      snapshot,
      load: links.kubernetes,
    });
  const kubernetes = client(openKubernetes);
  const programs = client(async (): Promise<ProgramAccess> => {
    const { askAccount, askCluster } = await import("./still-same.ts");
    // New clients read the user's files as they are now, as a program would.
    const openSts = async () =>
      (await import("./aws/sts.ts")).connectSts(part("aws"), { ...hooks, link: once(openLink) });
    return (await import("./programs/access.ts")).openProgramAccess(environment, variables, {
      cluster: () => askCluster(environment, clock, client(openKubernetes)),
      account: () => askAccount(environment, clock, client(openSts)),
    });
  });
  const openCommands = async (own: { readonly mask?: Mask }) =>
    (await import("./machines/commands.ts")).connectCommands({ variables, clock, snapshot, programs, ...own });
  const credentials = client(async () => {
    const sources = isObserver ? undefined : await import("./credentials/sources.ts");
    const options: Parameters<NonNullable<typeof sources>["grantSource"]>[2] = {
      environment,
      clock,
      mask,
      variables,
      userAgent,
      lookup: async () => lookupBy(await dns(), clock),
      commands: () => openCommands({}),
      linkToAws: async (access) => (await import("./aws/link.ts")).linkToAws(access, { variables, mask }),
    };
    return (await import("./credentials/client.ts")).openCredentials(environment, {
      clock,
      mask,
      sourceOf: sources && ((settings, tlsFor) => sources.grantSource(settings, tlsFor, options)),
    });
  });
  const patterns = client(async () => (await import("./patterns.ts")).openPatterns({ clock, note: notes.tell }));
  const events = client(async () =>
    (await import("./events/client.ts")).connectEvents(part("events"), {
      name: userAgent,
      mask,
      clock,
      aws: async () => ({ region: part("aws").region, credentials: (await hooks.link()).credentials }),
    }),
  );
  const machines = client(
    async () =>
      (await import("./machines/client.ts")).connectMachines(part("reach"), {
        variables,
        clock,
        snapshot,
        connectSsm: ssm,
        connectKubernetes: kubernetes,
        owner: { environment: environment.name, run },
        warn,
      }),
    firstClosers,
  );
  const commands = client(async () => {
    part("commands");
    return openCommands({ mask });
  });
  const http = client(async () =>
    (await import("./http/client.ts")).connectHttp(await dns(), {
      clock,
      userAgent,
      mask,
      patterns: await patterns(),
      credentials: await credentials(),
    }),
  );
  const { close: closeStores, ...stores } = connectStores(environment, {
    s3: async (bucket) => (await import("./aws/s3-store.ts")).s3Store(bucket, hooks),
    folder: async (path) => (await import("./folder-store.ts")).folderStore(path, clock),
    ssh: async (host) =>
      (await import("./machines/ssh-store.ts")).sshStore(host, environment, { variables, clock, snapshot }),
  });
  closers.push(closeStores);
  return {
    environment,
    version,
    mask,
    ownPlace,
    ownHost: ownHost() as OwnHost | undefined,
    variables,
    stores,

    // Each throws an ExpectedError when the environment file has no such part.
    ec2: client(async () => (await import("./aws/ec2.ts")).connectEc2(part("aws"), hooks)),
    autoScaling: client(async () => (await import("./aws/auto-scaling.ts")).connectAutoScaling(part("aws"), hooks)),
    loadBalancing: client(async () =>
      (await import("./aws/load-balancing.ts")).connectLoadBalancing(part("aws"), hooks),
    ),
    waf: client(async () => (await import("./aws/waf.ts")).connectWaf(part("aws"), hooks)),
    zonalShift: client(async () => (await import("./aws/zonal-shift.ts")).connectZonalShift(part("aws"), hooks)),
    eks: client(async () => (await import("./aws/eks.ts")).connectEks(part("aws"), hooks)),
    cloudTrail: client(async () => (await import("./aws/cloudtrail.ts")).connectCloudTrail(part("aws"), hooks)),
    cloudWatch: client(async () => (await import("./aws/cloudwatch.ts")).connectCloudWatch(part("aws"), hooks)),
    fis: client(async () => (await import("./aws/fis.ts")).connectFis(part("aws"), hooks)),
    rds: client(async () => (await import("./aws/rds.ts")).connectRds(part("aws"), hooks)),
    elasticache: client(async () => (await import("./aws/elasticache.ts")).connectElastiCache(part("aws"), hooks)),
    ecs: client(async () => (await import("./aws/ecs.ts")).connectEcs(part("aws"), hooks)),
    iam: client(async () => (await import("./aws/iam.ts")).connectIam(part("aws"), hooks)),
    s3: client(async () => (await import("./aws/s3.ts")).connectS3(part("aws"), hooks)),
    sts: client(async () => (await import("./aws/sts.ts")).connectSts(part("aws"), hooks)),
    /** Credentials stored in files, if they state their expiry. */
    written: {
      kubernetes: async () => (await import("./kubernetes/certificates.ts")).kubeconfigCredential(part("kubernetes")),
      etcd: async () => (await import("./etcd/certificates.ts")).etcdCredential(part("etcd")),
    },
    etcd: client(async () =>
      (await import("./etcd/client.ts")).connectEtcd(part("etcd"), { dns: await dns(), clock, userAgent, mask }),
    ),
    kubernetes,
    pods: client(async () =>
      (await import("./kubernetes/pod-probing.ts")).connectPods({ kubernetes, userAgent, clock }),
    ),
    machines,
    observers: client(async () =>
      (await import("./observers/client.ts")).connectObservers(part("observers"), {
        clock,
        namespace: ownNamespace(environment),
        namespaces: environment.kubernetes?.namespaces,
        pool: observerPool,
        kubernetes,
        machines,
      }),
    ),
    commands,
    programs,
    dns,
    tcp: client(async () => (await import("./tcp.ts")).connectTcp(clock)),
    credentials,
    patterns,
    http: client(async () => {
      part("traffic");
      return http();
    }),
    // The environment file itself names the URLs of lookups, so they need no `traffic`.
    roles: client(async () =>
      (await import("./roles.ts")).connectRoles(environment, { clock, mask, http, commands, machines, events, dns }),
    ),
    events,
    postgres: client(async () =>
      (await import("./postgres/client.ts")).connectPostgres(part("postgres"), { dns: await dns(), clock }),
    ),
    prometheus: client(async () =>
      (await import("./monitoring/prometheus.ts")).connectPrometheus(part("prometheus"), {
        credentials: await credentials(),
        lookup: lookupBy(await dns(), clock),
        userAgent,
        // A proxy doesn't ask the platform's resolver, so the same name could lead it to another server.
        variables: environment.dns ? {} : variables,
      }),
    ),
    datadog: client(async () =>
      (await import("./monitoring/datadog.ts")).connectDatadog(part("datadog"), { clock, userAgent, variables }),
    ),

    /** How many requests were made so far, retries included, by AWS action: `DescribeInstances`. */
    calls: pace as CallCounts,
    /**
     * Reports problems between us and the platform, such as throttling, as sentences for the journal. Replaces the
     * previous listener.
     */
    onNote: notes.listen,
    /**
     * Reports each mutating call once its outcome is known, starting with those made so far. Replaces the previous
     * listener.
     */
    onChange: changes.listen,
    async close(): Promise<void> {
      try {
        await Promise.all(firstClosers.splice(0).map((close) => close()));
      } finally {
        await Promise.all(closers.splice(0).map((close) => close()));
      }
    },
  };
}

/** Notes for the journal. A throttled action gets one every so often, not one per request. */
function notesFor(clock: Clock) {
  const toldAtMs = new Map<string, number>();
  let tell: (text: string) => void = () => {};
  return {
    tell: (text: string): void => tell(text),
    throttled(action: string, code: string): void {
      const nowMs = clock.now();
      if (nowMs - (toldAtMs.get(action) ?? -Infinity) < throttledEveryMs) return;
      toldAtMs.set(action, nowMs);
      tell(`AWS is throttling ${action} (${code}): polling less often, so changes are seen later`);
    },
    listen(listener: (text: string) => void): void {
      tell = listener;
    },
  };
}

/** The API server of the cluster in which this process runs as a pod, using its service account. */
export async function connectInCluster(options: KubernetesOptions): Promise<KubernetesConnection> {
  return (await import("./kubernetes/connection.ts")).openKubernetes(
    { kubeconfig: inCluster, context: inCluster },
    options,
  );
}

function once<T>(make: () => Promise<T>): () => Promise<T> {
  let made: Promise<T> | undefined;
  return () => (made ??= make());
}
