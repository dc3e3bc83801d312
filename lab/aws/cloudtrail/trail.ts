import { randomUUID } from "node:crypto";
import { appendFileSync, existsSync, renameSync, statSync } from "node:fs";
import type { Caller, Cloud } from "../cloud.ts";
import type { AnyProtocol } from "../protocol/errors.ts";
import type { Params, ParamTree } from "../protocol/params.ts";

export interface Trail {
  /** The call shows up in lookups and in the file only once it is delivered. */
  add(call: Answered): void;
  delivered(): readonly TrailRecord[];
}

/** Reads come by the thousand, and must not push out the records of changes. */
const most = { changes: 4_000, reads: 1_000 };
const largestFileBytes = 5_000_000;
/** CloudTrail says within 5 minutes on average, and up to 15. */
const delayMs = { fast: 1_000, aws: 300_000 } as const;
const secondMs = 1_000;

/** @param file gets a line per call that changed something; rotated to `<file>.1` */
export function createTrail(cloud: Cloud, file: string | undefined): Trail {
  const changes: TrailRecord[] = [];
  const reads: TrailRecord[] = [];

  const deliver = (record: TrailRecord): void => {
    const list = record.readOnly ? reads : changes;
    list.push(record);
    if (list.length > (record.readOnly ? most.reads : most.changes)) list.shift();
    if (record.readOnly || file === undefined) return;
    if (existsSync(file) && statSync(file).size > largestFileBytes) renameSync(file, `${file}.1`);
    appendFileSync(file, `${JSON.stringify(record)}\n`, { mode: 0o600 });
  };

  return {
    add(call) {
      const { sabotage, timers, timing } = cloud;
      if (sabotage.isOn("audit-lost")) return;
      const record = recordOf(cloud, call);
      const late = sabotage.isOn("audit-late") ? sabotage.amount("audit-late") * secondMs : delayMs[timing.name];
      timers.after(late, () => deliver(record));
    },
    delivered: () =>
      [...changes, ...reads].sort((a, b) => (a.eventTime === b.eventTime ? 0 : a.eventTime < b.eventTime ? 1 : -1)),
  };
}

type Json = string | number | boolean | null | readonly Json[] | { readonly [name: string]: Json };
type JsonObject = { readonly [name: string]: Json };

export interface TrailRecord {
  readonly eventVersion: string;
  readonly userIdentity: {
    readonly type: "IAMUser";
    readonly principalId: string;
    readonly arn: string;
    readonly accountId: string;
    readonly accessKeyId: string;
    readonly userName: string;
  };
  /** Whole seconds, like all CloudTrail times. */
  readonly eventTime: string;
  readonly eventSource: string;
  readonly eventName: string;
  readonly awsRegion: string;
  readonly sourceIPAddress: string;
  readonly userAgent: string;
  readonly errorCode?: string;
  readonly errorMessage?: string;
  readonly requestParameters: JsonObject | null;

  readonly requestID: string;
  readonly eventID: string;
  readonly readOnly: boolean;
  readonly eventType: "AwsApiCall";
  readonly managementEvent: true;
  readonly recipientAccountId: string;
  readonly eventCategory: "Management";
}

interface Answered {
  readonly at: Date;
  readonly service: string;
  readonly protocol: AnyProtocol;
  readonly action: string;
  readonly caller: Caller;
  readonly sourceAddress: string;
  readonly userAgent: string;
  readonly requestId: string;
  readonly params: Params | undefined;

  readonly error: { readonly code: string; readonly message: string } | undefined;
}

export const isReadOnly = (action: string): boolean => /^(Describe|Get|List|Lookup|Simulate)/.test(action);

export function recordOf({ region, accountId }: Cloud, call: Answered): TrailRecord {
  const { service, protocol, action, caller, error, params } = call;
  const readOnly = isReadOnly(action);
  return {
    eventVersion: "1.11",
    userIdentity: {
      type: "IAMUser",
      principalId: caller.userId,
      arn: caller.arn,
      accountId,
      accessKeyId: caller.userId,
      userName: caller.userId,
    },
    eventTime: call.at.toISOString().replace(/\.\d+Z$/, "Z"),
    eventSource: `${service}.amazonaws.com`,
    eventName: action,
    awsRegion: region,
    sourceIPAddress: call.sourceAddress,
    userAgent: call.userAgent,
    ...(error && { errorCode: errorCode(protocol, error.code), errorMessage: error.message }),
    requestParameters: params ? requestParameters(protocol, params.tree()) : null,
    requestID: call.requestId,
    eventID: randomUUID(),
    readOnly,
    eventType: "AwsApiCall",
    managementEvent: true,
    recipientAccountId: accountId,
    eventCategory: "Management",
  };
}

const faultsOfTheService = new Set([
  "InternalError",
  "InsufficientInstanceCapacity",
  "Unavailable",
  "ServiceUnavailable",
]);

/** In CloudTrail, EC2's error codes say whose fault they are. */
function errorCode(protocol: Answered["protocol"], code: string): string {
  if (protocol !== "ec2") return code;
  return `${faultsOfTheService.has(code) ? "Server" : "Client"}.${code}`;
}

const lowerFirst = (text: string): string =>
  text.replace(/^[A-Z]+(?=[A-Z][a-z])|^[A-Z]/, (start) => start.toLowerCase());

/** What every call has, and CloudTrail records elsewhere or not at all. */
const apart = /^(Action|Version|AWSAccessKeyId|Signature\w*|Timestamp|X-Amz-.*)$/;
/** May hold secrets: CloudTrail says only that they were there. */
const sensitive = new Set(["UserData"]);

function requestParameters(protocol: Answered["protocol"], tree: ParamTree): JsonObject | null {
  const known = Object.entries(tree).filter(([name]) => !apart.test(name));
  if (known.length === 0) return null;
  return Object.fromEntries(known.map(([name, value]) => parameter(protocol, name, value)));
}

function parameter(protocol: Answered["protocol"], name: string, value: string | ParamTree): [string, Json] {
  if (typeof value === "string")
    return [lowerFirst(name), sensitive.has(name) ? "<sensitiveDataRemoved>" : scalar(name, value)];
  const entries = Object.entries(value);
  if (!entries.every(([key]) => /^\d+$/.test(key))) {
    return [lowerFirst(name), Object.fromEntries(entries.map(([key, child]) => parameter(protocol, key, child)))];
  }
  const items = entries.sort(([a], [b]) => Number(a) - Number(b)).map(([, item]) => item);
  if (protocol !== "ec2") return [lowerFirst(name), items.map((item) => parameter(protocol, name, item)[1])];
  const [list, one] = ec2Lists[name] ?? [`${lowerFirst(name)}Set`, name === "Value" ? "value" : lowerFirst(name)];
  return [
    list,
    {
      items: items.map((item) =>
        typeof item === "string" ? { [one]: scalar(one, item) } : parameter(protocol, name, item)[1],
      ),
    },
  ];
}

const ec2Lists: Readonly<Record<string, readonly [list: string, one: string]>> = {
  InstanceId: ["instancesSet", "instanceId"],
  ResourceId: ["resourcesSet", "resourceId"],
  SecurityGroupId: ["groupSet", "groupId"],
  GroupId: ["groupSet", "groupId"],
  IpPermissions: ["ipPermissions", "item"],
  IpRanges: ["ipRanges", "item"],
};

/** The form says nothing of types; keys and values of tags are strings, whatever they look like. */
function scalar(name: string, text: string): Json {
  if (/^(key|value)$/i.test(name)) return text;
  if (text === "true" || text === "false") return text === "true";
  return /^\d{1,9}$/.test(text) ? Number(text) : text;
}
