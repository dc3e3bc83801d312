import assert from "node:assert/strict";
import type { HitTarget, Probe } from "../../../../runner/kinds/index.ts";
import endpoints from "../../../../runner/probes/kubernetes/endpoints/endpoints.ts";
import podsReady from "../../../../runner/probes/kubernetes/pods-ready/pods-ready.ts";
import workloadAvailable from "../../../../runner/probes/kubernetes/workload-available/workload-available.ts";
import { rawPod } from "../../fake-kubernetes-api.ts";
import { openOnCluster, podTarget, put, rawDeployment, remove } from "./sample-cluster.ts";
import { wait, walks, type Step } from "../aws/sample-fleet.ts";

type Named = { readonly name: string };
interface Shape {
  readonly containers: readonly Named[];
  readonly initContainers?: readonly Named[];
}

const app = { name: "app", readinessProbe: { httpGet: { port: 8080 } } };
const proxy = { name: "proxy", readinessProbe: { httpGet: { path: "/ready", port: 4191 } } };
const tcpApp = { name: "app", ports: [{ containerPort: 8080 }] };
const metrics = { name: "metrics", ports: [{ containerPort: 9090 }] };
const initContainers = [{ name: "redirect" }, { ...proxy, restartPolicy: "Always" }];
const meshes: Readonly<Record<string, Shape>> = {
  first: { containers: [proxy, app] },
  last: { containers: [app, proxy] },
  "as a native sidecar": { containers: [app], initContainers },
};

const web = { select: { namespace: "shop", owner: "deployment/web" } };
const probes: Readonly<Record<string, [probe: Probe<object>, spec: Record<string, unknown>]>> = {
  "pods-ready": [podsReady, web],
  "workload-available": [workloadAvailable, web],
  endpoints: [endpoints, { select: { namespace: "shop", names: ["web"] } }],
};

function podWith(pod: string, shape: Shape, restarted?: string) {
  const raw = rawPod(pod);
  const containerStatuses = shape.containers.map(({ name }) => ({
    name,
    restartCount: name === restarted ? 1 : 0,
    state: { running: {} },
  }));
  return { ...raw, spec: { ...raw.spec, ...shape }, status: { ...raw.status, containerStatuses } };
}

function deploymentWith(containers: readonly Named[], annotations = {}) {
  const raw = rawDeployment("web", 3);
  const template = { metadata: { ...raw.spec.template.metadata, annotations }, spec: { containers } };
  return { ...raw, spec: { ...raw.spec, template } };
}

/** @param unreachable a container that never answers */
async function open(kind: string, shape: Shape, unreachable = "") {
  const silent = new Set([1, 2, 3, 4].map((n) => `web-${n}/${unreachable}`));
  const on = await openOnCluster(...probes[kind]!, {
    listening: { silent },
    before(api) {
      for (const n of [1, 2, 3]) api.put("pods", podWith(`web-${n}`, shape));
      api.put("deployments", deploymentWith(shape.containers.filter((one) => one !== proxy)));
    },
  });
  return { ...on, silent };
}

type PodStep = Step<Awaited<ReturnType<typeof open>>>;
const fails =
  (container: string): PodStep =>
  ({ silent, clock }) => (silent.add(`web-1/${container}`), clock.advance(2_000));
const recovers: PodStep = ({ silent, clock }) => (silent.clear(), clock.advance(2_000));
const hit =
  (how: Partial<HitTarget>): PodStep =>
  ({ context, clock }) =>
    (context.hits[0] = { ...podTarget("web-1"), survives: true, silenced: true, sentMs: clock.now(), ...how });
const replacedBy = (shape: Shape): PodStep[] => [remove("web-1"), put("pods", podWith("web-4", shape)), wait(100)];

for (const kind of Object.keys(probes)) {
  describe(`${kind}, of pods with several containers`, () => {
    for (const [where, shape] of Object.entries(meshes)) {
      walks(() => open(kind, shape), {
        [`is bad while either container fails its check, with the proxy ${where}`]: [
          "good",
          fails("app"),
          "bad",
          recovers,
          "good",
          fails("proxy"),
          "bad",
        ],
      });
    }

    const tcp = { containers: [proxy, tcpApp] };
    walks(() => open(kind, tcp), {
      "takes neither the proxy's answer nor its restart for the return of a frozen application": [
        hit({ container: "app" }),
        wait(2_000),
        "bad",
        put("pods", podWith("web-1", tcp, "proxy")),
        wait(2_000),
        "bad",
        put("pods", podWith("web-1", tcp, "app")),
        wait(2_000),
        "good",
      ],
    });

    walks(() => open(kind, { containers: [metrics, app] }, "metrics"), {
      "keeps checking the others if one never listens on its port, and records which": [
        ({ asked }) =>
          assert.deepEqual(
            asked![0]!.workloads.map(({ way, unchecked }) => [way, unchecked]),
            [["direct", ["metrics"]]],
          ),
        wait(3_000),
        "good",
        fails("app"),
        "bad",
      ],
      "doesn't expect a replacement to listen on that port": [
        ...replacedBy({ containers: [metrics, app] }),
        "good",
        wait(3_000),
        "good",
      ],
      "is unknown while a container that can't be checked is frozen": [
        hit({ container: "metrics" }),
        wait(2_000),
        "unknown",
        /whether container metrics answers/,
      ],
    });
  });

  describe(`${kind}, under a network policy that wasn't seen to be enforced`, () => {
    const denied = hit({ isCutOff: true, isUnconfirmed: true });
    walks(() => open(kind, { containers: [{ name: "app" }] }), {
      "is unknown for a pod without a port, until the cut is seen": [
        denied,
        wait(2_000),
        "unknown",
        hit({ isCutOff: true }),
        "bad",
      ],
    });
    walks(() => open(kind, { containers: [app] }), {
      "goes by the pod's own answers": [denied, "unknown", wait(2_000), "good", fails("app"), "bad"],
    });
  });
}

for (const kind of ["pods-ready", "workload-available"]) {
  describe(`${kind}, of a replacement with fewer containers`, () => {
    const noProxy = /2 of 3 ready; a new pod of deployment\/web has no container proxy$/;
    const bare = replacedBy({ containers: [app] });
    for (const [where, shape] of Object.entries(meshes)) {
      walks(() => open(kind, shape), {
        [`is bad without the proxy that was injected ${where}`]: [
          ...bare,
          "bad",
          noProxy,
          remove("web-4"),
          put("pods", podWith("web-5", shape)),
          wait(100),
          "good",
        ],
      });
    }
    walks(() => open(kind, { containers: [proxy, app, metrics] }), {
      "accepts a container's removal from the template": [
        put("deployments", deploymentWith([app])),
        ...replacedBy({ containers: [proxy, app] }),
        "good",
      ],
      "accepts that the template opts out of injection": [
        put("deployments", deploymentWith([app], { "linkerd.io/inject": "disabled" })),
        ...bare,
        "good",
      ],
      "still misses the proxy if the template opts in, or switches something else": [
        put("deployments", deploymentWith([app], { "linkerd.io/inject": "enabled", "prometheus.io/scrape": "false" })),
        ...bare,
        noProxy,
      ],
      "still misses the proxy after other changes to the template": [
        put("deployments", deploymentWith([app], { "kubectl.kubernetes.io/restartedAt": "2026-01-01T00:00:00Z" })),
        ...bare,
        noProxy,
      ],
    });
  });
}
