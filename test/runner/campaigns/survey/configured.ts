// A workload and its run, from which causes are found.
import type { Cause } from "../../../../runner/campaigns/index.ts";
import { zoneLabel, type Configuration } from "../../../../runner/campaigns/survey/causes/configuration.ts";
import { causesOf } from "../../../../runner/campaigns/survey/causes/find-causes.ts";
import type { FailedWindow, Timeline } from "../../../../runner/campaigns/survey/causes/timeline.ts";
import type { V1Container, V1PodSpec } from "../../../../runner/platform/index.ts";
import { containerOn } from "../../../../runner/platform/kubernetes/service-ports.ts";

export const httpGet = { path: "/healthz", port: 8080 };
export const probed = { readinessProbe: { httpGet, periodSeconds: 1 } };

export interface Setup extends Partial<Configuration> {
  readonly app?: Partial<V1Container>;
  readonly pod?: Partial<V1PodSpec>;
  readonly spec?: object;
  readonly metadata?: object;
  readonly protocol?: "tcp";
  readonly on?: readonly string[];
}

export function configured({
  app = probed,
  pod,
  spec,
  metadata = {},
  on = ["a", "b"],
  protocol,
  ...rest
}: Setup): Configuration {
  const container = { name: "app", ports: [{ containerPort: 8080 }], ...app };
  const template = { containers: [{ name: "logs" }, container], ...pod };
  return {
    environment: { kubernetes: { kubeconfig: "/my files/config", context: "staging" } } as Configuration["environment"],
    namespace: "shop",
    ref: "deployment/web",
    object: { metadata, spec: { selector: { matchLabels: { app: "web" } }, template: { spec: template }, ...spec } },
    template,
    replicas: on.length,
    pods: on.map((nodeName) => ({
      spec: { ...template, nodeName },
      status: { conditions: [{ type: "Ready", status: "True" }] },
    })),
    server: {
      container: containerOn(8080, template)!,
      port: 8080,
      path: "/",
      ...(protocol ? { isPlainTcp: true } : { request: { httpGet: { path: "/", port: 8080 } } }),
    },
    nodes: ["a", "b"].map((name) => ({ name, zone: name, labels: { [zoneLabel]: name, pool: name, os: "linux" } })),
    budgets: [],
    autoscaler: undefined,
    events: [],
    volumes: [],
    minorVersion: 34,
    ...rest,
  };
}

export function failing(fromMs: number, toMs: number, how: FailedWindow["how"] = "closed"): FailedWindow[] {
  return Array.from({ length: (toMs - fromMs) / 250 }, (_, n) => ({
    fromMs: fromMs + n * 250,
    toMs: fromMs + (n + 1) * 250,
    how,
  }));
}

/** `?` marks a suspect, and `$` a command. */
export const summary = (causes: Cause[]): string =>
  causes
    .map(({ code, suspected, fix }) => `${code}${suspected ? "?" : ""}${fix.commands.length > 0 ? " $" : ""}`)
    .join(", ");

export function find(failure: string, setup: Setup, seen?: Partial<Timeline>): Cause[] {
  const quiet = {
    failures: [],
    latencies: [],
    stops: [],
    readyMs: [],
    unreadyMs: Infinity,
    injectedMs: 0,
    hit: ["web-1"],
    fault: { fromMs: 0, toMs: 20_000 },
    limitMs: 15_000,
  };
  return causesOf(
    { failure, dependency: failure === "db" ? "db" : undefined },
    configured(setup),
    seen && { ...quiet, ...seen },
  );
}
