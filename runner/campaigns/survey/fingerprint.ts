/** Tells whether a service is still the one that a cell tested. The survey's own faults don't change the answer. */
import { hashOf, type Clock } from "../../core/index.ts";
import { discover, workloadRevision } from "../../planning/index.ts";
import { resources, type V1Service, type World } from "../../platform/index.ts";
import type { SurveyService, WorkloadService } from "./result.ts";

export interface Fingerprint {
  readonly hash: string;
  /** Its last rolling restart. It isn't part of the hash, because the survey makes one too. */
  readonly restartedAt?: string | undefined;
}

/** Undefined if a change would go unnoticed, so that no result may be reused. */
export async function fingerprintOf(
  world: World,
  service: SurveyService,
  clock: Clock,
): Promise<Fingerprint | undefined> {
  if (service.kind === "workload") return ofWorkload(world, service);
  // Little of etcd's configuration can be read, and it has only two cells.
  if (service.kind === "etcd") return undefined;
  const { inventory } = await discover(world, clock, { kubernetes: false });
  const group = inventory.groups.find(({ name }) => name === service.name);
  // `$Latest` and `$Default` move without the group showing it.
  if (!group?.launchTemplate || group.launchTemplate.version.startsWith("$")) return undefined;
  return { hash: hashOf([{ ...group, members: [] }, world.environment.survey]) };
}

async function ofWorkload(
  world: World,
  { namespace, workload, endpoint }: WorkloadService,
): Promise<Fingerprint | undefined> {
  const client = await world.kubernetes();
  const [found, service] = await Promise.all([
    workloadRevision(world, namespace, workload),
    endpoint && client.find<V1Service>({ resource: resources.services, namespace, name: endpoint.service }),
  ]);
  return (
    found && { hash: hashOf([found.revision, service?.spec, world.environment.survey]), restartedAt: found.restartedAt }
  );
}
