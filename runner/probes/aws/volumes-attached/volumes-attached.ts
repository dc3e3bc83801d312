import { z } from "zod";
import type { Select } from "../../../../scenarios/select.ts";
import {
  dataVolumes,
  messageOf,
  NothingSelected,
  shortName,
  type Answer,
  type Instance,
  type Volume,
} from "../../../core/index.ts";
import { defineProbe, describeSelect, matchInstances } from "../../../kinds/index.ts";
import { namesOf } from "../../counts.ts";
import { requirePlatform, withoutKilled } from "../fleet/instances.ts";
import { needsEach, selectedInstances } from "../../affected-by.ts";

export default defineProbe({
  summary: "checks that data volumes are attached to running instances",
  description: "It watches the non-root volumes that the selected instances had when the run began.",
  example: { select: { role: "etcd" } },
  schema: z.strictObject({}),
  traits: { wording: { failed: "volumes were detached", still: "volumes were still detached" }, layer: "volumes" },
  affectedBy: selectedInstances,
  needsTargets: needsEach,
  polls: ({ select = {} }) => ({ instances: [select] }),
  selects: ["role", "zone", "notZone", "tags", "names"],
  permissions: { iam: ["ec2:DescribeInstances", "ec2:DescribeVolumes"] },
  defaults: { everyMs: 1000, timeoutMs: 5000 },

  preflight({ select = {} }, { name, inventory }) {
    volumesOf(inventory.instances, select, name);
  },

  async open(spec, context) {
    const { name, hit } = context;
    const select = spec.select ?? {};
    const platform = requirePlatform(context);
    const known = volumesOf(platform.latest()?.instances ?? [], select, name);

    const check = async (signal: AbortSignal): Promise<Answer> => {
      let volumes: readonly Volume[];
      let running: ReadonlySet<string>;
      try {
        const [seen, view] = await Promise.all([platform.nextVolumes(signal), platform.next(signal)]);
        volumes = seen;
        running = new Set(view.instances.filter(({ state }) => state === "running").map(({ id }) => id));
      } catch (error) {
        return { value: "unknown", why: `AWS: ${messageOf(error)}` };
      }
      return withoutKilled(hit(), (killed) => {
        const terminated = new Set(killed.map(({ id }) => id));
        const isAttached = (id: string): boolean => {
          const attachment = volumes.find((volume) => volume.id === id)?.attachment;
          return (
            attachment?.state === "attached" &&
            running.has(attachment.instanceId) &&
            !terminated.has(attachment.instanceId)
          );
        };
        const loose = [...known].flatMap(([id, what]) => (isAttached(id) ? [] : [what]));
        return loose.length === 0 ? { value: "good" } : { value: "bad", why: `not attached: ${namesOf(loose)}` };
      });
    };
    return { streams: [{ name, indirect: true, check }], close: async () => {} };
  },
});

/** The selected data volumes by id, each with a description that names its machine. */
function volumesOf(instances: readonly Instance[], select: Select, probe: string): Map<string, string> {
  const selected = matchInstances({ instances }, select);
  const found = new Map(
    selected.flatMap((instance) =>
      dataVolumes(instance).map(({ id, device }) => [id, `${id} (${device}) of ${shortName(instance.name)}`]),
    ),
  );
  if (found.size === 0) {
    const reason = `select ${describeSelect(select)} matches no running instance with a data volume`;
    throw NothingSelected.ofProbe(probe, reason);
  }
  return found;
}
