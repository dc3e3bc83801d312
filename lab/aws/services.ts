import { groupTagActions } from "./autoscaling/group-tags.ts";
import { groupActions, processActions } from "./autoscaling/groups.ts";
import { groupInstanceActions } from "./autoscaling/instances.ts";
import { lookupEvents } from "./cloudtrail/lookup-events.ts";
import { furtherInterfaceActions } from "./ec2/further-interfaces.ts";
import { instanceActions, instanceAttributeActions } from "./ec2/instances.ts";
import { launchTemplateActions } from "./ec2/launch-templates.ts";
import { networkAclActions } from "./ec2/network-acls.ts";
import { networkInterfaceActions, secondaryAddressActions } from "./ec2/network-interfaces.ts";
import { networkActions } from "./ec2/network.ts";
import { securityGroupActions } from "./ec2/security-groups.ts";
import { tagActions } from "./ec2/tags.ts";
import { volumeActions } from "./ec2/volumes.ts";
import { iamActions } from "./iam/simulator.ts";
import { loadBalancingActions } from "./load-balancing/actions.ts";
import type { Actions } from "./protocol/action.ts";
import type { AnyProtocol, Protocol } from "./protocol/errors.ts";
import { bucketActions } from "./s3.ts";
import { commandActions } from "./ssm.ts";
import { wafActions } from "./waf/actions.ts";
import { zonalShiftActions } from "./zonal-shift.ts";

const stsActions: Actions = {
  GetCallerIdentity: {
    parameters: [],
    run: (cloud, _params, caller) => ({ UserId: caller.userId, Account: cloud.accountId, Arn: caller.arn }),
  },
};

export interface Service {
  /** As in the credential scope of a signature. */
  readonly name: string;
  readonly protocol: AnyProtocol;
  readonly xmlns?: string;
  readonly actions: Readonly<Record<string, unknown>>;
}

export interface FormService extends Service {
  readonly version: string;
  readonly protocol: Protocol;
  readonly actions: Actions;
}

export const ssm = { name: "ssm", protocol: "json", actions: commandActions } as const;
export const waf = { name: "wafv2", protocol: "json", actions: wafActions } as const;
export const cloudTrail = { name: "cloudtrail", protocol: "json", actions: { LookupEvents: lookupEvents } } as const;
/** S3's calls are told apart by method and path. */
export const s3 = { name: "s3", protocol: "rest", actions: bucketActions } as const;
/** ARC's calls are told apart by their paths. */
export const arc = { name: "arc-zonal-shift", protocol: "json", actions: zonalShiftActions } as const;

export const services: readonly FormService[] = [
  {
    name: "ec2",
    version: "2016-11-15",
    protocol: "ec2",
    xmlns: "http://ec2.amazonaws.com/doc/2016-11-15/",
    actions: {
      ...instanceActions,
      ...instanceAttributeActions,
      ...volumeActions,
      ...tagActions,
      ...launchTemplateActions,
      ...networkActions,

      ...networkAclActions,
      ...furtherInterfaceActions,
      ...networkInterfaceActions,
      ...secondaryAddressActions,
      ...securityGroupActions,
    },
  },
  {
    name: "autoscaling",
    version: "2011-01-01",
    protocol: "query",
    xmlns: "http://autoscaling.amazonaws.com/doc/2011-01-01/",
    actions: { ...groupActions, ...groupInstanceActions, ...processActions, ...groupTagActions },
  },
  {
    name: "elasticloadbalancing",
    version: "2015-12-01",
    protocol: "query",
    xmlns: "http://elasticloadbalancing.amazonaws.com/doc/2015-12-01/",
    actions: loadBalancingActions,
  },
  {
    name: "iam",
    version: "2010-05-08",
    protocol: "query",
    xmlns: "https://iam.amazonaws.com/doc/2010-05-08/",
    actions: iamActions,
  },
  {
    name: "sts",
    version: "2011-06-15",
    protocol: "query",
    xmlns: "https://sts.amazonaws.com/doc/2011-06-15/",
    actions: stsActions,
  },
];
