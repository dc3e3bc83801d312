import type { Cloud } from "../cloud.ts";
import { checkId } from "../ids.ts";
import type { Action } from "../protocol/action.ts";
import { AwsError } from "../protocol/errors.ts";
import { ec2Filter, type FilterTable } from "../protocol/filters.ts";
import { ec2Page } from "../protocol/pages.ts";
import type { Instance } from "../state.ts";
import { instanceView } from "./instance-view.ts";

/** The instances with these ids, in their order. Throws `InvalidInstanceID.Malformed` and `.NotFound`, naming all. */
export function instancesNamed(cloud: Cloud, ids: readonly string[]): Instance[] {
  for (const id of ids) checkId("i", id);
  const missing = ids.filter((id) => !cloud.state.instances.has(id));
  if (missing.length > 0) throw noSuchInstances(missing);
  return ids.map((id) => cloud.state.instances.get(id)!);
}

function noSuchInstances(ids: readonly string[]): AwsError {
  const words =
    ids.length === 1
      ? `The instance ID '${ids[0]}' does not exist`
      : `The instance IDs '${ids.join(", ")}' do not exist`;
  return new AwsError("InvalidInstanceID.NotFound", words);
}

const filters: FilterTable<Instance> = {
  "availability-zone": ({ zone }) => [zone],
  "instance-id": ({ id }) => [id],
  "instance-state-name": ({ state }) => [state],
};

export const describeInstances: Action = {
  parameters: ["InstanceId", "Filter", "MaxResults", "NextToken"],
  run(cloud, params) {
    const ids = params.strings("InstanceId");
    if (ids.length > 0 && params.has("MaxResults"))
      throw new AwsError(
        "InvalidParameterCombination",
        "The parameter instancesSet cannot be used with the parameter maxResults",
      );
    const matches = ec2Filter(params, filters, ({ tags }) => tags);
    const all = ids.length > 0 ? instancesNamed(cloud, [...new Set(ids)]) : [...cloud.state.instances.values()];
    const page = ec2Page(
      params,
      all.filter(matches).sort((a, b) => a.sequence - b.sequence),
      ({ sequence }) => sequence,
    );
    const reservations = Map.groupBy(page.items, (instance) => instance.reservationId);
    return {
      reservationSet: [...reservations].map(([reservationId, instances]) => ({
        reservationId,
        ownerId: cloud.accountId,
        groupSet: [],
        instancesSet: instances.map((instance) => instanceView(cloud, instance)),
      })),
      nextToken: page.nextToken,
    };
  },
};
