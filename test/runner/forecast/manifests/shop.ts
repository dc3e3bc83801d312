// A cluster in memory on which one release of `shop/web` runs.
import { forecastChange } from "../../../../runner/forecast/change/forecast-change.ts";
import type { Overlay } from "../../../../runner/forecast/change/overlay.ts";
import { readPlatform, snapshotSchema, type Snapshot } from "../../../../runner/forecast/index.ts";
import type { V1Deployment } from "../../../../runner/platform/index.ts";
import { objectsOf, yamlOf, type Release } from "../../../kubelets/change/releases.ts";
import { simulatedClock } from "../../simulated-clock.ts";
import { RawCluster } from "../raw-cluster.ts";

export interface Shop {
  /** The numbers of its pods' nodes. Nodes 1 and 2 are in zone a, 3 and 4 in b, 5 and 6 in c, with 4 cores each. */
  readonly on?: readonly number[];
  /** What an injected container requests. */
  readonly sidecarCpu?: string;
  prepare?(cluster: RawCluster): void;
}

export async function snapshotOf(
  release: Release = {},
  { on = [1, 3], sidecarCpu, prepare }: Shop = {},
): Promise<Snapshot> {
  const clock = simulatedClock();
  const cluster = new RawCluster(clock, ["a", "a", "b", "b", "c", "c"]);
  const objects = objectsOf("web", "shop", { ...release, replicas: on.length }) as V1Deployment[];
  const { metadata, spec } = objects[0]!.spec!.template;
  const sidecars = sidecarCpu === undefined ? [] : [{ name: "proxy", resources: { requests: { cpu: sidecarCpu } } }];
  const { kind = "Deployment" } = release;
  cluster.run({
    name: "web",
    kind,
    on: on.map((number) => `node-${number}`),
    labels: metadata!.labels!,
    spec: { ...spec, containers: [...spec!.containers, ...sidecars] },
  });
  cluster.api.remove("service-web");
  const statuses: Record<string, object> = {
    PodDisruptionBudget: { expectedPods: on.length, currentHealthy: on.length, disruptionsAllowed: 1 },
    DaemonSet: { desiredNumberScheduled: on.length },
  };
  for (const object of objects)
    cluster.api.put(`${object.kind!.toLowerCase()}s`, {
      ...object,
      metadata: { name: object.metadata!.name!, uid: `${object.kind}-web` },
      status: statuses[object.kind!],
    });
  prepare?.(cluster);
  return snapshotSchema.parse(JSON.parse(JSON.stringify(await clock.until(readPlatform(cluster.world(), clock)))));
}

export const textOf = (release: Release = {}, ...others: object[]): string =>
  yamlOf([...objectsOf("web", "shop", release), ...others]);

/** Everything that counts against a change, in one line. */
export function objectionsTo(overlay: Overlay, snapshot: Snapshot): string {
  const { worse, during } = forecastChange(snapshot, overlay).change;
  return [
    ...[...worse, ...during].map(({ kind }) => kind).sort(),
    ...overlay.unknowns.map(({ reason, attributes, detail }) => `${reason}: ${detail ?? attributes.join(" ")}`),
  ].join(", ");
}
