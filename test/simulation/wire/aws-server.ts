import { actionNamed, checkParameters, renderAnswer, renderFailure, serviceOf } from "../../../lab/aws/forms.ts";
import type { Balancing, Listener, LoadBalancer, TargetGroup } from "../../../lab/aws/load-balancing/state.ts";
import { AwsError, dryRunOperation } from "../../../lab/aws/protocol/errors.ts";
import { Params } from "../../../lab/aws/protocol/params.ts";
import type { XmlObject } from "../../../lab/aws/protocol/xml.ts";
import type { FormService } from "../../../lab/aws/services.ts";
import { tooMany } from "../../../lab/aws/weather.ts";
import { isLook } from "../../../runner/platform/aws/api.ts";
import type { FakeAws } from "../../runner/faults/aws/fake-aws.ts";
import { nodes } from "../../runner/faults/aws/fake-shifts.ts";
import { awsManner, type Gate, type Manner, type Sent } from "../calls.ts";
import { changes, type Changeable } from "./aws-changes.ts";
import { cloudOf } from "./aws-cloud.ts";

const nodesOf = (arn: string): LoadBalancer["nodes"] =>
  nodes.map(({ zone, address }) => ({
    id: `eni-${arn.split("/").at(-2)}-${zone.at(-1)}`,
    subnetId: `subnet-${zone.at(-1)}`,
    zone,
    address,
  }));

/** Converts the in-memory load balancers to the lab's state, as far as anybody reads it. */
function balancingOf({ balancers, targetGroups }: Pick<FakeAws, "balancers" | "targetGroups">): Balancing {
  const port = 80;
  const groups = targetGroups.map(
    ({ arn, name, targetType, attributes, targets }) =>
      ({
        arn,
        name,
        targetType,
        port,
        check: {},
        attributes: new Map(Object.entries(attributes)),
        targets: new Map(targets.map(({ id, zone, state }) => [`${id}:${port}`, { id, port, zone, state }])),
      }) as unknown as TargetGroup,
  );
  const listeners = targetGroups.flatMap(({ arn: group, balancers: of }) =>
    of.map((balancerArn): Listener => ({ arn: `${balancerArn} ${group}`, balancerArn, port, group })),
  );
  return {
    balancers: new Map(
      balancers.map(({ arn, name, dnsName, attributes }) => [
        arn,
        {
          arn,
          name,
          dnsName,
          nodes: nodesOf(arn),
          tags: new Map(),
          attributes: new Map(Object.entries(attributes)),
        } as unknown as LoadBalancer,
      ]),
    ),
    listeners: new Map(listeners.map((listener) => [listener.arn, listener])),
    groups: new Map(groups.map((group) => [group.arn, group])),
    shifts: new Map(),
  };
}

interface AwsRequest extends Sent {
  readonly service: FormService;
  readonly name: string;
  readonly params: Params;
}

export interface AwsAnswer {
  readonly statusCode: number;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: string;
}

const accountId = "123456789012";
const caller = { arn: `arn:aws:iam::${accountId}:user/tester`, userId: "tester" };
/** AWS may return fewer items than requested, down to the smallest page that it lets one ask for. */
const mostOnPage: Readonly<Record<string, number>> = { MaxResults: 5, MaxRecords: 2 };

/**
 * The in-memory platform behind AWS's protocols. The lab's code answers reads, from the lagging state; the in-memory
 * clients carry out changes.
 */
export class AwsServer {
  readonly #platform: Promise<Changeable>;
  readonly #sequences = new Map<string, number>();
  /** The results of creating calls, by the SDK's idempotency token. */
  readonly #made = new Map<string, XmlObject>();
  #answers = 0;

  constructor(aws: FakeAws) {
    const clients = aws.world();
    this.#platform = Promise.all([clients.ec2(), clients.autoScaling()]).then(([ec2, autoScaling]) => ({
      aws,
      ec2,
      autoScaling,
    }));
  }

  read(body: string): AwsRequest {
    const form = new URLSearchParams(body);
    const name = form.get("Action") ?? "";
    const service = serviceOf(form.get("Version"), undefined);
    if (!service) throw new Error(`a service of version ${form.get("Version")} is not simulated`);
    for (const [limit, most] of Object.entries(mostOnPage))
      if (Number(form.get(limit) ?? 0) > most) form.set(limit, String(most));
    const params = Params.parse(service.protocol, form);
    const isChange = !isLook(name) && params.boolean("DryRun") !== true;
    return { service, name, params, isChange, action: changes[service.name]?.[name]?.as ?? name };
  }

  async answer(request: AwsRequest, gate: Gate): Promise<AwsAnswer> {
    const { service, name } = request;
    this.#answers += 1;
    const requestId = `request-${this.#answers}`;
    const headers = { "content-type": "text/xml;charset=UTF-8", "x-amzn-requestid": requestId };
    try {
      const result = await this.#do(request, gate);
      return { statusCode: 200, headers, body: renderAnswer(service, name, result, requestId) };
    } catch (error) {
      const shown = asAwsError(error);
      return { statusCode: shown.status, headers, body: renderFailure(service, shown, requestId) };
    }
  }

  async #do({ service, name, params, isChange }: AwsRequest, gate: Gate): Promise<XmlObject> {
    gate.pass();
    const action = actionNamed(service, name);
    checkParameters(action, params);
    if (service.protocol === "ec2" && params.boolean("DryRun") === true) throw dryRunOperation();
    if (!isChange) return this.#look(name, params, (cloud) => action.run(cloud, params, caller));
    const token = params.string("ClientToken");
    const before = token === undefined ? undefined : this.#made.get(token);
    if (before) return before;
    const change = changes[service.name]?.[name];
    if (!change) throw new Error(`${name} is not simulated`);
    const result = await change.make(params, await this.#platform);
    if (token !== undefined) this.#made.set(token, result);
    gate.done();
    return result;
  }

  async #look(
    name: string,
    params: Params,
    describe: (cloud: ReturnType<typeof cloudOf>) => XmlObject | Promise<XmlObject>,
  ): Promise<XmlObject> {
    const { aws, ec2, autoScaling } = await this.#platform;
    const known = { accountId, sequenceOf: (id: string) => this.#sequenceOf(id), balancing: balancingOf(aws) };
    switch (name) {
      // The lab's ids are as long as AWS's, and these calls check them.
      case "DescribeInstanceAttribute": {
        const attribute = params.required("Attribute");
        return {
          [attribute]: { value: await ec2.isProtected(params.required("InstanceId"), attribute as "disableApiStop") },
        };
      }
      case "DescribeLaunchTemplateVersions": {
        const { image, instanceType } = await ec2.launchBasics(params.required("LaunchTemplateId"), "$Default");
        return { launchTemplateVersionSet: [{ launchTemplateData: { imageId: image, instanceType } }] };
      }
      case "DescribeScalingActivities": {
        const groups = [params.string("AutoScalingGroupName") ?? [...aws.groups.keys()]].flat();
        const activities = (await Promise.all(groups.map((group) => autoScaling.activities({ group })))).flat();
        return describe(cloudOf(aws.told(), { ...known, activities }));
      }
      default:
        return describe(cloudOf(aws.told(), known));
    }
  }

  #sequenceOf(id: string): number {
    const sequence = this.#sequences.get(id) ?? this.#sequences.size + 1;
    this.#sequences.set(id, sequence);
    return sequence;
  }
}

/** How a service reports the weather's refusals. */
export function mannerOf({ protocol }: FormService): Manner {
  const isEc2 = protocol === "ec2";
  return {
    ...awsManner,
    throttled: () => tooMany({ protocol }),
    denied: () =>
      isEc2
        ? new AwsError("UnauthorizedOperation", "You are not authorized to perform this operation.", 403)
        : new AwsError("AccessDenied", "User is not authorized to perform this", 403),
    expired: () =>
      isEc2
        ? new AwsError("RequestExpired", "Request has expired.")
        : new AwsError("ExpiredToken", "The security token included in the request is expired", 403),
  };
}

/** @throws anything that is a bug in the simulation rather than a refusal */
function asAwsError(error: unknown): AwsError {
  if (error instanceof AwsError) return error;
  if (!(error instanceof Error) || error.name.endsWith("Error")) throw error;
  return new AwsError(error.name, error.message);
}
