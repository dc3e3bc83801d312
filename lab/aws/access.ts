import { refill } from "./refill.ts";

/** The machines' role. Policies are JSON strings, as they were received. */
export interface MachineRole {
  readonly trust: string;
  readonly inline: Readonly<Record<string, string>>;
  readonly attached: readonly string[];
}

export interface Bucket {
  readonly policy: string | undefined;
  /** By the names of its four settings; undefined where there is none. */
  readonly publicAccessBlock: Readonly<Record<string, boolean>> | undefined;
}

/** By name. The values are never changed in place. */
export interface Access {
  /** Each with an instance profile of its name. */
  readonly roles: Map<string, MachineRole>;
  readonly buckets: Map<string, Bucket>;
}

const machine: MachineRole = {
  trust: JSON.stringify({
    Version: "2012-10-17",
    Statement: [{ Effect: "Allow", Principal: { Service: "ec2.amazonaws.com" }, Action: "sts:AssumeRole" }],
  }),
  inline: {
    volumes: JSON.stringify({
      Version: "2012-10-17",
      Statement: [{ Effect: "Allow", Action: ["ec2:DescribeVolumes", "ec2:AttachVolume"], Resource: "*" }],
    }),
  },
  attached: [],
};

export const newAccess = (): Access => ({ roles: new Map([["machine", machine]]), buckets: new Map() });

export const copyOfAccess = ({ roles, buckets }: Access): Access => ({
  roles: new Map(roles),
  buckets: new Map(buckets),
});

export function restoreAccess(now: Access, whole: Access): void {
  refill(now.roles, whole.roles);
  refill(now.buckets, whole.buckets);
}
