import { shortName, type Instance } from "../../core/index.ts";
import { codeOf, type World } from "../../platform/index.ts";
import { flatFields } from "./flat-fields.ts";

/** Resources by name, each with the values of its fields. */
export type Things = ReadonlyMap<string, Readonly<Record<string, string>>>;

const profileName = (arn: string | undefined): string => arn?.split("/").at(-1) ?? "none";

/**
 * Reads the machines' permissions: the roles of the instance profiles that they had at the start, and which profile
 * each has now.
 *
 * @param machines the current machines; one that is down keeps its last known state
 */
export function readerOfRoles(
  world: World,
  machines: () => readonly Instance[],
): (signal?: AbortSignal) => Promise<Things> {
  const worn = new Map<string, string>();
  let profiles: readonly string[] | undefined;
  return async (signal) => {
    // A replacement may have a different name, but is in the same group.
    for (const [name, alike] of Map.groupBy(machines(), ({ group, name: own }) => shortName(group ?? own))) {
      worn.set(name, [...new Set(alike.map(({ profile }) => profileName(profile)))].sort().join(" and "));
    }
    profiles ??= [
      ...new Set(machines().flatMap(({ profile }) => (profile === undefined ? [] : [profileName(profile)]))),
    ];
    const things = new Map(
      [...worn].map(([name, profile]) => [name, { "instance profile": profile }] as [string, Record<string, string>]),
    );
    for (const profile of profiles) {
      const role = await (await world.iam()).machineRole(profile, signal);
      things.set(`instance profile ${profile}`, { role: role?.name ?? "none" });
      if (!role) continue;
      things.set(
        `role ${role.name}`,
        Object.fromEntries(Object.entries(role.attached).map(([arn, version]) => [`attached ${arn}`, version])),
      );
      things.set(`trust policy of role ${role.name}`, flatFields(role.trust));
      for (const [name, policy] of Object.entries(role.inline))
        things.set(`policy ${name} of role ${role.name}`, flatFields(policy));
    }
    return things;
  };
}

/** Reads who may use these buckets. One that is gone is left out. */
export async function readBuckets(world: World, buckets: readonly string[], signal?: AbortSignal): Promise<Things> {
  const s3 = await world.s3();
  const things = new Map<string, Record<string, string>>();
  await Promise.all(
    buckets.map(async (bucket) => {
      try {
        const { policy, publicAccessBlock } = await s3.access(bucket, signal);
        things.set(`bucket ${bucket}`, {});
        if (policy !== undefined) things.set(`policy of bucket ${bucket}`, flatFields(policy));
        if (publicAccessBlock) things.set(`public access block of bucket ${bucket}`, flatFields(publicAccessBlock));
      } catch (error) {
        if (codeOf(error) !== "NoSuchBucket") throw error;
      }
    }),
  );
  return things;
}
