/** A drill that passes with one of these on is a bug. */
export const sabotages = {
  "no-replacement": "groups notice a loss but every launch fails for lack of capacity",
  "no-volume": "no volume can be attached to an instance any more",
  "slow-replacement": "launches by groups take half a minute longer",
  "launch-stays-suspended": "ResumeProcesses succeeds, but the groups stay suspended",
  "acl-stays": "a restored network ACL is shown as restored, but packets still follow the previous one",
  "groups-stay": "restored security groups are shown as restored, but packets still follow the previous ones",
  "wall-opens-on-recovery": "a replacement instance gets an extra security group that is open to everybody",
  "volume-stays-detached": "a force-detached volume is never attached again",
  "device-held": "the device name of a force-detached volume stays taken until the machine is rebooted",
  "balancer-keeps-dead-targets": "load balancers keep sending requests to targets that are dead or were deregistered",
  "shift-ignored": "zonal shifts are reported as active, but load balancers keep using the zone",
  "rule-lags": "changes to web ACLs take effect 15 seconds late",
  "no-restart": "a program that exits on a machine is not restarted, as with systemd after too many failures",
  "data-lost": "a volume that is attached, or whose machine reboots, comes back empty: what was written to it is gone",
  "etcd-lost-write": "a volume comes back as it was when this was switched on: what was written to it since is gone",
  "etcd-stale-reads": "a layer in front of one etcd member answers reads with stale data",
  "etcd-watch-gap": "a layer in front of one etcd member drops watch events",
  "api-throttled": "a share of the calls is throttled; :<percent>, 30 by default",
  "api-slow": "each call takes one to three seconds",
  "api-down": "connections to the API are reset; :<seconds>, for that long",
  "api-wrong": "a share of the calls is carried out, but gets a wrong response; :<percent>, 20 by default",
  "api-stale": "what was just made, changed or tagged is described as it was before; :<milliseconds>, 200 by default",
  "dry-run-ignored": "calls with DryRun are carried out, as by services that do not support it",
  "right-denied":
    "the users of the API lack a right, or several; :<rights>, as in right-denied:iam:PassRole,kms:CreateGrant",
  "audit-lost":
    "calls are answered, but leave no trace in the audit logs: neither in CloudTrail nor in the log of the Kubernetes API",
  "audit-late": "CloudTrail shows calls late; :<seconds>, 60 by default",
} as const;

export type Sabotage = keyof typeof sabotages;

export const sabotageAmounts: Readonly<Partial<Record<Sabotage, SabotageAmount>>> = {
  "api-throttled": { unit: "percent", least: 1, most: 100, usual: 30 },
  "api-wrong": { unit: "percent", least: 1, most: 100, usual: 20 },
  "api-down": { unit: "seconds", least: 1, most: 3_600, usual: undefined },
  "api-stale": { unit: "milliseconds", least: 1, most: 600_000, usual: 200 },
  "audit-late": { unit: "seconds", least: 1, most: 3_600, usual: 60 },
};

export const sabotageOfRights = "right-denied" satisfies Sabotage;

export interface SabotageAmount {
  readonly unit: string;
  readonly least: number;
  readonly most: number;
  /** The default number; undefined when one is required. */
  readonly usual: number | undefined;
}

/** Read at the moment of each decision, so that a switch works at once. */
export interface SabotageSwitches {
  isOn(name: Sabotage): boolean;
  amount(name: Sabotage): number;
  isDenied(right: string): boolean;
}
