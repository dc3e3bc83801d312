import type { Cause } from "../../runner/campaigns/index.ts";
import { count } from "../../runner/core/counts.ts";
import { roughTime } from "../../runner/core/durations.ts";
import { clauses } from "./sentences.ts";
import { obstacleText } from "./scaling.ts";
import { remedyFor } from "./survey-scaling.ts";

/** Each is a clause without a full stop. */
interface CauseWords {
  /** For a table or a filter: `no preStop`. */
  readonly label: string;
  /** Follows what happened to the service, after a colon. */
  readonly cause: string;
  readonly evidence: string;
  /** What the fix's commands do; if there are none, what the user has to do. */
  readonly fix: string;
}

/** @param isSuspected no cell gave it a clear majority of the evidence */
export function causeWords(cause: Cause, isSuspected = cause.suspected === true): CauseWords {
  const { overwrittenBy: by, needs = [], isJoint, commands } = cause.fix;
  const words = diagnosisWords(cause);
  const fix = clauses(
    words.fix,
    isJoint &&
      (commands.length > 0
        ? "the command also fixes the other cause"
        : "that alone may not end the losses, so there is no command: see the other cause too"),
    ...needs.map((need) => conditions[need]),
    by && `${managers[by.kind]} ${by.name} will overwrite this, so make the same change there`,
  );
  return { ...words, fix, cause: isSuspected ? `it is suspected, but not proven, that ${words.cause}` : words.cause };
}

const conditions = {
  "sleep-program": "before Kubernetes 1.30, this needs the program sleep in the image",
  "pod-restart": "this workload doesn't roll out by itself, so replace its pods afterwards",
  "independent-path": "if that path calls a dependency, use one that doesn't",
};

const stateSigns = {
  operator: "it is a custom workload or an operator's",
  datastore: "it looks like a datastore",
  volume: "it has a volume",
  statefulset: "it is a StatefulSet",
  singleton: "it looks meant to run only once",
  unknown: "it isn't known to be a web service",
};

const careful = ({ fix: { state } }: Cause, so: string) =>
  state && `${stateSigns[state]}, and may hold state, so ${so}`;

/** How some servers are made to finish their requests, by the name of their process. */
const drainHints: Readonly<Record<string, string>> = {
  nginx: "nginx does that on SIGQUIT, and keeps idle connections open for its keepalive_min_timeout",
  node: "in Node, answer with Connection: close for some seconds, and then call server.close()",
  java: "in Spring Boot, set server.shutdown=graceful; Tomcat then still closes kept connections unannounced, unless server.tomcat.max-keep-alive-requests is 1",
  gunicorn: "gunicorn drops kept connections, unless it runs with --keep-alive=0",
  traefik: "Traefik waits for as long as lifeCycle.graceTimeOut says",
  memcached: "with memcached, let its callers retry on a new connection instead",
  pgbouncer:
    "PgBouncer only waits for its clients from 1.23 on, so let their pools renew each connection within the sleep",
};

/** Why some servers outlast their grace period. */
const lingerHints: Readonly<Record<string, string>> = {
  postgres: "PostgreSQL waits for its clients on SIGTERM, so give its image STOPSIGNAL SIGINT",
  pgbouncer: "PgBouncer waits for its clients, so let their pools renew connections within the grace period",
  nginx: "nginx waits for open connections, unless worker_shutdown_timeout limits that",
  node: "as PID 1, Node only stops if it has a handler",
};

function hint(hints: Readonly<Record<string, string>>, program = ""): string {
  return Object.hasOwn(hints, program) ? ` (${hints[program]})` : "";
}

type Shutdown = Extract<Cause, { code: "exits-with-requests" | "no-sigterm" | "killed-after-grace" }>;

function endOf({ container, pods, exitCode, killedAfterSeconds }: Shutdown): string {
  const how =
    killedAfterSeconds === undefined
      ? `exited${exitCode === undefined ? "" : ` with code ${exitCode}`}`
      : `was killed after its grace period of ${killedAfterSeconds} s`;
  return `container ${container} ${how} in ${count(pods, "pod")}`;
}

/** A pod that lingers has hidden this weakness so far. */
const alsoSleep = ({ lacksPreStop, killedAfterSeconds }: Shutdown): string | false =>
  lacksPreStop === true &&
  killedAfterSeconds !== undefined &&
  "add a preStop sleep of 5 s too, or it will then stop listening too early";

function hookOf({ hookFailed, sleepSeconds }: Extract<Cause, { code: "no-prestop" }>): string {
  if (hookFailed) return "a preStop hook that failed";
  return sleepSeconds === undefined ? "no preStop hook" : `a preStop sleep of only ${sleepSeconds} s`;
}

const blindProbes = {
  none: "no readiness probe",
  tcp: "only a TCP probe, which passes without an answer",
  other: "a readiness probe that passed meanwhile",
};

const callersToo =
  "its callers also need their own timeout on each query, after which they reconnect, as no probe moves an open connection";

const managers = {
  helm: "the Helm release",
  argocd: "the Argo CD application",
  flux: "the Flux Kustomization",
  operator: "the operator of",
};

function diagnosisWords(cause: Cause): CauseWords {
  switch (cause.code) {
    case "no-prestop":
      return {
        label: "no preStop",
        cause: cause.neededBy
          ? `container ${cause.container} exits while ${cause.neededBy} still needs it`
          : "its pods stop listening before they leave the Service",
        evidence: `requests failed within ${roughTime(cause.withinMs, "up")} of ${count(cause.pods, "pod")} being told to stop, and container ${cause.container} has ${hookOf(cause)}`,
        fix: cause.hookFailed
          ? "give it a preStop hook that works, and sleeps"
          : `add a ${cause.sleepSeconds === undefined ? "" : "longer "}preStop sleep`,
      };
    case "exits-with-requests":
      return {
        label: "exits with requests",
        cause: "its pods exit with requests in flight",
        evidence: {
          failures: `requests on open connections failed as ${endOf(cause)}`,
          "exit-code": `${endOf(cause)}, as a program does that doesn't handle SIGTERM`,
          "no-wait": `${endOf(cause)} without waiting for its clients, which usually keep their connections`,
        }[cause.seen],
        fix: cause.fix.manifest
          ? "let a preStop hook sleep, and then stop nginx with SIGQUIT, on which it finishes its requests"
          : `change the application, as no preStop sleep moves a kept connection: on SIGTERM it has to finish its requests before it exits${hint(drainHints, cause.program)}`,
      };
    case "no-sigterm":
      return {
        label: "no SIGTERM",
        cause: "its application never gets SIGTERM",
        evidence: `${endOf(cause)}, and ${cause.isWrapper ? `it is started through ${cause.stopsAt}, which doesn't pass the signal on` : `${cause.stopsAt} is PID 1, which only gets the signals that it has a handler for`}`,
        fix: clauses(
          cause.isWrapper
            ? `start ${cause.program ?? "the application"} directly or with exec, in the image or the container's command, and see that it finishes its work on SIGTERM`
            : "change the application: give it a handler for SIGTERM that finishes its work and exits",
          alsoSleep(cause),
        ),
      };
    case "killed-after-grace":
      return {
        label: "killed after grace period",
        cause: "its pods are killed at the end of their grace period",
        evidence: `${endOf(cause)}${cause.sleepSeconds === undefined ? "" : `, of which its preStop sleep takes ${cause.sleepSeconds} s`}`,
        fix:
          cause.sleepSeconds === undefined
            ? clauses(
                `let the application exit after SIGTERM${hint(lingerHints, cause.program)}, or raise terminationGracePeriodSeconds if its work takes longer`,
                alsoSleep(cause),
              )
            : "make the grace period longer than the sleep",
      };
    case "slow-start-tcp-probe":
    case "ready-before-listening":
      return {
        label: "ready too early",
        cause: "its new pods get requests before they can answer",
        evidence: `requests failed for ${roughTime(cause.forMs)} after ${count(cause.pods, "new pod")} became ready, and container ${cause.container} has ${blindProbes["probe" in cause ? cause.probe : "tcp"]}`,
        fix: clauses(
          "use a probe that waits until the pod answers what clients request",
          !cause.fix.manifest &&
            "firedrill can only write one for a path that answers with 2xx, which the setting path names",
        ),
      };
    case "overloaded":
      return {
        label: "overloaded",
        cause: "the pods that are left can't carry the load",
        evidence: clauses(
          `with ${count(cause.pods, "pod")} left, requests ${cause.timedOut ? "timed out at a pod that wasn't hit" : "kept failing"}`,
          cause.latency &&
            `the median latency rose from ${roughTime(cause.latency.beforeMs)} to ${roughTime(cause.latency.duringMs)}`,
        ),
        fix: clauses(
          careful(cause, "don't just scale it: give each pod more workers or CPU") ??
            "run more replicas, or give each more workers or CPU",
          "if the survey sends more requests than your users do, lower the setting rate instead",
        ),
      };
    case "one-replica":
      return {
        label: "one replica",
        cause: "it has only one replica",
        evidence: `no other pod can take the requests${cause.autoscaler === undefined ? "" : `, as the autoscaler ${cause.autoscaler} has a minimum of 1`}`,
        fix:
          careful(
            cause,
            "don't just scale it: set up replication or leader election first, or accept the outage with the annotation firedrill.dev/exempt",
          ) ?? "run two replicas, if the application keeps no state of its own",
      };
    case "one-zone":
      return {
        label: "one zone",
        cause: `all its replicas are in ${cause.zone}`,
        evidence: `its ${cause.replicas} ready pods run there${cause.pinnedBy ? `, held by its ${cause.pinnedBy}` : ""}`,
        fix:
          cause.pinnedBy === "volumes"
            ? "add a replica with a volume in another zone"
            : clauses(
                `${cause.pinnedBy ? "unpin it, and " : ""}spread its pods over the zones`,
                careful(cause, "its data has to move with them"),
              ),
      };
    case "slow-readiness":
      return {
        label: "slow readiness check",
        cause: "its readiness check is slow to notice a pod that hangs",
        evidence: `requests failed for ${roughTime(cause.forMs)} while the pod counted as ready, and the probe of container ${cause.container} needs up to ${roughTime(cause.detectsMs)}`,
        fix: clauses("check readiness more often", cause.isPlainTcp && callersToo),
      };
    case "no-readiness":
      return {
        label: "no readiness check",
        cause: "no readiness check takes a pod that hangs out of the Service",
        evidence: `requests failed for ${roughTime(cause.forMs)} while the pod counted as ready, and container ${cause.container} has ${blindProbes[cause.probe]}`,
        fix: cause.isPlainTcp
          ? `give it an exec readiness probe that waits for an answer in its own protocol, such as pg_isready or redis-cli ping; ${callersToo}`
          : "use a readiness probe that makes a request to the application",
      };
    case "budget-blocks":
      return {
        label: "budget blocks drains",
        cause: `the disruption budget ${cause.budget} blocks every drain`,
        evidence: `with ${cause.setting} and ${count(cause.replicas, "replica")}, it allows no eviction though every pod is healthy`,
        fix: clauses("allow one pod to be unavailable", careful(cause, "see first that it can spare one")),
      };
    case "liveness-needs-dependency":
      return {
        label: "liveness needs a dependency",
        cause: `its liveness check fails without ${cause.dependency}`,
        evidence: `the kubelet restarted container ${cause.container} ${cause.restarts === 1 ? "once" : `${cause.restarts} times`} for failing that check while ${cause.dependency} was away`,
        fix: "give the application a health check that calls no dependency, and point the liveness probe at that",
      };
    case "scaling-stopped":
      return {
        label: "scaling stopped",
        cause: obstacleText(cause.obstacle, cause),
        evidence: `${cause.autoscaler} got it no further than ${count(cause.peakReady, "ready pod")}`,
        fix: remedyFor(cause.obstacle.code, cause.autoscaler),
      };
    case "rollout-stuck":
      return {
        label: "rollout is stuck",
        cause: "no node has room for an extra pod, so the rollout is still stuck",
        evidence: `the old pods go on serving, and ${cause.pod} is pending: ${cause.why}`,
        fix: "add a node, or let one old pod stop first if the others can carry the load; or roll it back",
      };
    case "rollout-stops-all":
      return {
        label: "rollout stops all pods",
        cause: "all its old pods stop before a new one is ready",
        evidence: `its strategy has ${cause.setting}`,
        fix: clauses(
          "start each new pod before an old one stops, if two versions may run at once",
          careful(cause, "they may not"),
        ),
      };
  }
}
