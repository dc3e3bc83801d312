import { hash } from "node:crypto";
import { z } from "zod";
import { calendarShape } from "../../scenarios/calendar.ts";
import { limitsSchema } from "../../scenarios/schema.ts";
import { awsSchema, tagPatterns } from "./aws-settings.ts";
import { commandsSchema } from "./command-settings.ts";
import {
  etcdSchema,
  eventsSchema,
  machinesSchema,
  observersSettingsSchema,
  reachSchema,
} from "./connection-settings.ts";
import { credentialsSchema } from "./credential-settings.ts";
import { keys, optionalText } from "./keys.ts";
import { allowLossSchema } from "./loss-settings.ts";
import { notifySchema, telemetrySchema } from "./notify-settings.ts";
import { approvalSchema, targetPolicyShape, trafficSchema, wallsSchema } from "./policy-settings.ts";
import { postgresSchema } from "./postgres-settings.ts";
import { sshLockSchema, storeSchema } from "./store-settings.ts";
import { surveySchema } from "./survey-settings.ts";
import { checkRoleLookups, healthChecksSchema, roleLookupsSchema } from "./role-settings.ts";

/** In place of a kubeconfig: use the pod's service account. */
export const inCluster = "in-cluster";

const datadogKey = z.string().regex(/^[\w-]+$/, { error: "give the key alone: letters, digits, - and _" });

/** The environment file: which platform this is, and what firedrill may do there. */
export const environmentSchema = z
  .strictObject({
    name: z
      .string()
      .min(1)
      .describe("Your name for it; you type it to confirm a run")
      .register(keys, { is: "plain", identifies: true, undo: true }),
    protected: z
      .boolean()
      .default(false)
      .describe(
        "Refuses drills that do more than observe, unless you give its name: `--allow-protected <name>`. Their lock must be shared, and their faults end as soon as an SLO is lost",
      )
      .register(keys, { is: "plain" }),
    requireApproval: approvalSchema
      .optional()
      .describe("A drill needs a second person's `firedrill approve`, unless it only observes")
      .register(keys, { personal: true }),
    requireRequests: z
      .literal([true, false, "services"])
      .optional()
      .describe(
        "Refuses drills that would measure no requests; with `services`, only those that hit pods behind a Service, and not those of a survey",
      )
      .register(keys, { is: "plain" }),
    timeZone: calendarShape.timeZone.register(keys, { is: "plain" }),
    windows: calendarShape.windows.register(keys, { is: "plain" }),
    blackouts: calendarShape.blackouts.register(keys, { is: "plain" }),
    ...targetPolicyShape,
    allowLoss: allowLossSchema,
    aws: awsSchema.optional().describe("How AWS is reached"),
    etcd: etcdSchema.optional().describe("How etcd is reached"),
    events: eventsSchema.optional().describe("How the event log is reached, and what drills may publish there"),
    postgres: postgresSchema
      .optional()
      .describe("The PostgreSQL databases that `postgres-writes` probes may write to, by name")
      .register(keys, { undo: true }),
    kubernetes: z
      .strictObject({
        kubeconfig: z
          .string()
          .min(1)
          .describe("A kubeconfig, or several as in `KUBECONFIG`; in a pod, `in-cluster` uses the service account")
          .register(keys, { is: "path", format: "kubeconfig" }),
        context: z
          .string()
          .min(1)
          .describe("The context to use; never the kubeconfig's current one, which may change at any time")
          .register(keys, { is: "plain", identifies: true, personal: true }),
        clusterUid: optionalText
          .describe("The uid of the namespace `kube-system`; checked before anything is touched")
          .register(keys, { is: "plain", identifies: true, undo: true }),
        namespaceUid: optionalText
          .describe(
            "In place of `clusterUid`, for rights in `namespaces` only: the uid of the first of them. Drills then know nothing about nodes and zones",
          )
          .register(keys, { is: "plain", identifies: true, undo: true }),
        auditLog: optionalText
          .describe(
            "The audit log of the API servers: a file, or a folder with one per server; for the `audit-trail` probe",
          )
          .register(keys, { is: "path" }),
        namespaces: z
          .array(z.string().min(1))
          .optional()
          .describe("Where drills may hit pods; by default everywhere")
          .register(keys, { is: "plain", undo: true }),
        extraNamespaces: z
          .array(z.string().min(1))
          .optional()
          .describe(
            "The namespaces that a drill may add to those with its `limits.namespaces`; `*` matches any text. By default none",
          )
          .register(keys, { is: "plain", undo: true }),
      })
      .refine(({ namespaceUid, clusterUid }) => namespaceUid === undefined || clusterUid === undefined, {
        path: ["namespaceUid"],
        error: "give either this or clusterUid",
      })
      .refine(({ namespaceUid, namespaces = [] }) => namespaceUid === undefined || namespaces.length > 0, {
        path: ["namespaceUid"],
        error: "needs kubernetes.namespaces, with its namespace first",
      })
      .optional()
      .describe("How Kubernetes is reached"),
    machines: machinesSchema
      .optional()
      .describe("Machines that neither AWS nor Kubernetes lists")
      .register(keys, { undo: true }),
    reach: reachSchema
      .optional()
      .describe("How faults get onto machines: those above, and those that AWS lists")
      .register(keys, { undo: true }),
    observers: observersSettingsSchema
      .optional()
      .describe("Allows probes to ask from pods and machines, such as `{ namespace: firedrill }`"),
    commands: commandsSchema
      .optional()
      .describe(
        "The commands that drills may run on this machine as faults, probes or responses, by name. They are recorded in journals, so keep secrets out of their arguments",
      ),
    plugins: z
      .array(z.string().regex(/\.m?[jt]s$/, { error: "give the path of a .ts or .js file, such as probes/ldap.ts" }))
      .optional()
      .describe(
        "Files with probes and faults of your own, relative to this file; each exports one, made with `firedrill/plugin`",
      )
      .register(keys, { is: "modules" }),
    roles: z
      .record(z.string(), tagPatterns)
      .default({})
      .describe(
        "What `select: { role: … }` means here: for each role the tags of its instances and groups; `*` matches any text",
      )
      .register(keys, { is: "plain", undo: true }),
    roleLookups: roleLookupsSchema,
    healthChecks: healthChecksSchema,
    walls: wallsSchema
      .optional()
      .describe(
        "What must stay separated whatever a drill breaks: every run watches it, and a connection that gets through is a breach, as with the `separated` probe. To stop at the first breach, give the drill `abort: [{ probe: wall <name>, badFor: 1ms }]`",
      )
      .register(keys, { is: "plain" }),
    dns: z
      .strictObject({ server: z.string().min(1).describe("Its address").register(keys, { is: "plain" }) })
      .optional()
      .describe("The resolver that the platform's machines use; by default this machine's"),
    prometheus: z
      .strictObject({
        url: z
          .url({ protocol: /^https?$/ })
          .describe("Its address, without `/api/v1`")
          .register(keys, { is: "address", proxy: "preferred" }),
        token: z
          .string()
          .regex(/^[\w.~+/-]+=*$/, {
            error: "give a bearer token: letters, digits and -._~+/, optionally followed by =",
          })
          .optional()
          .describe("A bearer token. For any other login, list the host under `credentials`")
          .register(keys, { is: "secret" }),
      })
      .optional()
      .describe("The server that `prometheus` probes query"),
    datadog: z
      .strictObject({
        url: z
          .url({ protocol: /^https?$/ })
          .describe("The API of your Datadog site, such as `https://api.datadoghq.eu`")
          .register(keys, { is: "address", proxy: "always" }),
        apiKey: datadogKey.describe("An API key").register(keys, { is: "secret" }),
        appKey: datadogKey
          .describe("An application key with the scopes `monitors_read` and `timeseries_query`")
          .register(keys, { is: "secret" }),
      })
      .optional()
      .describe("The Datadog organization that `datadog` probes query"),
    reportUrl: z
      .url({ protocol: /^https?$/ })
      .optional()
      .describe(
        "Where others can read the folder of runs; messages and summaries then link to `<reportUrl>/<run>/report.html`",
      )
      .register(keys, { is: "plain", personal: true, undo: true }),
    notify: notifySchema
      .optional()
      .describe("Who is notified when a run starts, is aborted, or is judged; by default nobody")
      .register(keys, { personal: true, undo: true }),
    opentelemetry: telemetrySchema
      .optional()
      .describe("Where each run is sent as a trace and metrics; by default the standard OpenTelemetry variables decide")
      .register(keys, { personal: true }),
    traffic: trafficSchema.optional().describe("Where drills may send requests, and how many; by default nowhere"),
    credentials: credentialsSchema
      .optional()
      .describe("How probes and load log in, by host: `api.example.com` for https, or `http://shop:8080`"),
    survey: surveySchema.optional().describe("Settings for `firedrill survey`"),
    limits: limitsSchema
      .omit({ bystanders: true, namespaces: true })
      .extend({
        podsOfOtherWorkloads: limitsSchema.shape.podsOfOtherWorkloads.describe(
          "Exempts from `podsOfWorkload` here: Jobs, and the workloads that a drill doesn't name and only evicts by draining their node, as long as each keeps a ready pod",
        ),
        exemptWorkloads: z
          .array(
            z.string().regex(/^[a-z\d*-]+\/(\*|[a-z\d*.-]+\/[a-z\d*.-]+)$/, {
              error: "give namespace/kind/name, such as shop/deployment/web",
            }),
          )
          .optional()
          .describe(
            "Workloads that may lose all their pods here, whatever `podsOfWorkload` says, such as `shop/deployment/reports` or `linkerd/*`",
          ),
        quorumLoss: z
          .literal("never", { error: "give never, or leave it out" })
          .optional()
          .describe("`never` forbids every drill that says `limits.quorumLoss: expected`"),
      })
      .default({})
      .describe("The largest blast radius allowed here; a drill can only tighten these limits")
      .register(keys, { is: "plain" }),
    maxFaultMinutes: z
      .number()
      .positive()
      .optional()
      .describe(
        "How long a fault that has an undo may last; a drill that asks for longer is refused. The default is 60",
      )
      .register(keys, { is: "plain" }),
    watchdog: z
      .strictObject({
        job: z
          .strictObject({
            namespace: z.string().min(1).describe("The namespace of the Job").register(keys, { is: "plain" }),
            image: z.string().min(1).describe("A firedrill image").register(keys, { is: "program" }),
            serviceAccount: z
              .string()
              .min(1)
              .describe(
                "A service account that may undo the faults, and use the lock's Lease and this namespace's Secrets",
              )
              .register(keys, { is: "plain" }),
          })
          .describe("A Job in this cluster. The lock must be a Lease, which tells it that the run is alive"),
      })
      .optional()
      .describe("Where the watchdog runs; by default in a separate process on this machine")
      .register(keys, { personal: true, undo: true }),
    signingKey: optionalText
      .describe(
        "An SSH key for signing finished journals: a private key without a passphrase, or a public key whose private key is in `ssh-agent`",
      )
      .register(keys, { is: "path" }),
    store: storeSchema
      .optional()
      .describe(
        "Where all machines share the lock, the hold and finished runs: `s3://bucket/prefix`, or the absolute path of a shared folder. A bucket can also be a map of `url`, `region`, `endpoint`, `profile`, `credentials`, `encryption` and `kmsKeyId`. If your own KMS key encrypts it, also grant `kms:Decrypt` and `kms:GenerateDataKey`",
      )
      .register(keys, { is: "path", orUrl: true, literal: true, personal: true }),
    lock: z
      .strictObject({
        ssh: sshLockSchema.optional().describe("A folder on a host that is reached by ssh"),
        file: optionalText
          .describe("A file, such as one on a disk that all machines share")
          .register(keys, { is: "path", literal: true }),
        lease: z
          .strictObject({
            namespace: z.string().min(1).describe("Its namespace").register(keys, { is: "plain" }),
            name: z.string().min(1).default("firedrill").describe("Its name").register(keys, { is: "plain" }),
          })
          .optional()
          .describe("A Lease in this cluster")
          .register(keys, { undo: true }),
      })
      .refine((places) => Object.values(places).filter((place) => place !== undefined).length === 1, {
        error: "give one of file, lease or ssh",
      })
      .optional()
      .describe(
        "What keeps a second run out: `file`, `lease` or `ssh`; by default the `store`, or else the platform itself: Leases in Kubernetes, a key in etcd, a file on one of `machines`",
      )
      .register(keys, { personal: true }),
    // The start time (field 22 of /proc/<pid>/stat) distinguishes this process from a later one with the same pid.
    enter: z
      .strictObject({
        pid: z.int().min(1).describe("The process id").register(keys, { is: "plain" }),
        startTime: z.int().min(0).describe("When it started").register(keys, { is: "plain" }),
      })
      .optional()
      .describe("Written by the lab: its addresses exist only inside the namespaces of this process"),
  })
  .superRefine(checkRoleLookups)
  .refine(({ timeZone, windows, blackouts }) => timeZone !== undefined || (!windows && !blackouts), {
    path: ["timeZone"],
    error: "windows and blackouts need it: give the name of a time zone, such as Europe/Berlin or UTC",
  })
  .refine(
    ({ kubernetes, plugins, optIn, deny }) =>
      kubernetes !== undefined || (!deny?.namespaces && (plugins !== undefined || (!optIn?.labels && !deny?.labels))),
    {
      path: ["kubernetes"],
      error: "labels and namespaces in optIn and deny refer to Kubernetes: give its kubeconfig and context",
    },
  );

export type Environment = z.output<typeof environmentSchema>;

export type EnvironmentPart = keyof Environment;

function identityOf({ name, aws, etcd, kubernetes, enter }: Environment): [what: string, value: unknown][] {
  return [
    ["name", name],
    ["aws.accountId", aws?.accountId],
    ["aws.endpoint", aws?.endpoint],
    ["etcd.clusterId", etcd?.clusterId],
    ["enter", enter],
    ...(kubernetes
      ? [["kubernetes", kubernetes.clusterUid ?? kubernetes.namespaceUid ?? kubernetes.context] as [string, unknown]]
      : []),
  ];
}

/** Identifies a platform, whichever file describes it. */
export function platformIdentity(environment: Environment): unknown[] {
  return identityOf(environment).map(([, value]) => value);
}

/** A short name for that, for locks and stored runs. Too short to base a permission on. */
export function platformKey(environment: Environment): string {
  return hash("sha256", JSON.stringify(platformIdentity(environment))).slice(0, 16);
}

/** How two platforms differ, in words: `etcd.clusterId is cafe, not beef`; undefined if they are the same. */
export function differenceOf(environment: Environment, other: Environment): string | undefined {
  const others = new Map(identityOf(other));
  const own = identityOf(environment);
  const [what, value] = own.find(([key, one]) => JSON.stringify(one) !== JSON.stringify(others.get(key))) ?? [];
  if (what !== undefined)
    return `${what} is ${JSON.stringify(value) ?? "not named"}, not ${JSON.stringify(others.get(what)) ?? "left out"}`;
  return own.length === others.size ? undefined : "only one of them names Kubernetes";
}

/** How many operations per second a drill may send to etcd. */
export function maxEtcdRate({ etcd }: Pick<Environment, "etcd">): number {
  return etcd?.maxRate ?? 200;
}

/** Where others can read a run's report; null where the environment names no such place. */
export function reportUrl({ reportUrl: base }: Environment, run: string): string | null {
  return base === undefined
    ? null
    : new URL(`${encodeURIComponent(run)}/report.html`, base.endsWith("/") ? base : `${base}/`).href;
}

/** The default namespace for firedrill's own objects: the first one that the environment allows, or else `default`. */
export function ownNamespace(environment: Pick<Environment, "kubernetes"> | undefined): string {
  return environment?.kubernetes?.namespaces?.[0] ?? "default";
}

/** Where observers' pods run. By default, those that ask a Service run beside it, if drills may use its namespace. */
export function observersNamespace(
  environment: Pick<Environment, "kubernetes" | "observers"> | undefined,
  serviceNamespace?: string,
): string {
  const beside = environment?.kubernetes?.namespaces?.find((one) => one === serviceNamespace);
  return environment?.observers?.namespace ?? beside ?? ownNamespace(environment);
}
