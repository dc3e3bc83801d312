/** Mistakes in a pod template that the manifests themselves show. */
import { amountOf } from "../../../kubernetes-model/index.ts";
import type { V1Deployment, V1PodSpec, V1StatefulSet } from "../../../platform/index.ts";
import type { Change } from "./changes.ts";
import type { Notes } from "./draft.ts";

type Container = V1PodSpec["containers"][number];
type Defect = readonly [path: string, detail: string];

const pod = "spec.template.spec";

/** What a template makes of an unset value: `web:`, `:1.2`, `/web` or `web:<no value>`. */
const malformedImage = /^$|^[:/@]|[:/@]$|:@|[^\w.:/@[\]-]/;

export function noteDefects({ previous, next }: Change<V1Deployment>, notes: Notes): void {
  const known = new Set(previous && defectsOf(previous).map(([, detail]) => detail));
  for (const [path, detail] of defectsOf(next!)) if (!known.has(detail)) notes.unknown("undetermined", [path], detail);
}

function defectsOf({ spec }: Pick<V1StatefulSet, "spec">): Defect[] {
  const own = spec!.template.spec!;
  const claims = (spec!.volumeClaimTemplates ?? []).map(({ metadata }) => metadata);
  const volumes = new Set([...(own.volumes ?? []), ...claims].map((one) => one?.name));
  const defects = (["containers", "initContainers"] as const).flatMap((list) =>
    (own[list] ?? []).flatMap((container, index) =>
      [...containerDefects(container, volumes)].map(([key, detail]): Defect => [
        `${pod}.${list}.${index}.${key}`,
        detail,
      ]),
    ),
  );
  if (own.terminationGracePeriodSeconds === 0)
    defects.push([`${pod}.terminationGracePeriodSeconds`, "its pods get no time to finish their requests"]);
  return defects;
}

function* containerDefects(container: Container, volumes: ReadonlySet<unknown>): Generator<Defect> {
  const { name, image = "", resources: { requests = {}, limits = {} } = {}, volumeMounts = [] } = container;
  if (malformedImage.test(image))
    yield ["image", `container ${name} can't start, as its image or tag is empty or malformed`];
  for (const [key, limit] of Object.entries(limits)) {
    const [path, amount] = [`resources.limits.${key}`, amountOf(limit)];
    if (key === "memory" && amount > 0 && amount < 2 ** 20)
      yield [path, `container ${name} can't start with a memory limit of ${limit}, which is less than 1Mi`];
    else if (amountOf(requests[key] ?? "0") > amount)
      yield [path, `Kubernetes refuses container ${name}, whose ${key} limit is below its request`];
  }
  for (const mount of volumeMounts)
    if (!volumes.has(mount.name))
      yield ["volumeMounts", `Kubernetes refuses the mount of ${mount.name}, as the pod has no such volume`];
}
