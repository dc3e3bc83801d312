import assert from "node:assert/strict";
import type { World } from "../../../../runner/platform/world.ts";
import { startAws } from "../../../lab/aws/aws-under-test.ts";
import { startQueryServer, type QueryServer, type Said } from "./query-server.ts";
import { worldAt } from "../worlds.ts";

const arn = (rest: string): string => `arn:aws:elasticloadbalancing:eu-west-1:123456789012:${rest}`;
const group = arn("targetgroup/web/1");
const balancer = arn("loadbalancer/net/front/1");
const httpsCheck =
  "<HealthCheckProtocol>HTTPS</HealthCheckProtocol><HealthCheckPath>/up</HealthCheckPath><HealthCheckIntervalSeconds>10</HealthCheckIntervalSeconds>" +
  "<HealthCheckTimeoutSeconds>6</HealthCheckTimeoutSeconds><UnhealthyThresholdCount>3</UnhealthyThresholdCount><Matcher><HttpCode>200,204</HttpCode></Matcher>";

describe("the load balancer client", () => {
  let server: QueryServer;
  let world: World;
  let say: (request: Record<string, string>) => Said;
  before(async () => void (server = await startQueryServer((request) => say(request))));
  beforeEach(() => void (world = worldAt(server.endpoint)));
  afterEach(() => world.close());
  after(() => server.close());

  it("reads every page of target groups, with targets and attributes", async () => {
    const member = (text: string): string => `<member>${text}</member>`;
    say = ({ Action, Marker }) => {
      switch (Action) {
        case "DescribeTargetGroups": {
          const name = Marker === undefined ? "web" : "api";
          return {
            xml: `<TargetGroups>${member(`<TargetGroupArn>${arn(`targetgroup/${name}/1`)}</TargetGroupArn><TargetGroupName>${name}</TargetGroupName><TargetType>ip</TargetType>${name === "web" ? httpsCheck : "<HealthCheckProtocol>TCP</HealthCheckProtocol>"}<LoadBalancerArns>${member(balancer)}</LoadBalancerArns>`)}</TargetGroups>${Marker === undefined ? "<NextMarker>more</NextMarker>" : ""}`,
          };
        }
        case "DescribeLoadBalancers":
          return {
            xml: `<LoadBalancers>${member(`<LoadBalancerArn>${balancer}</LoadBalancerArn><LoadBalancerName>front</LoadBalancerName><Type>network</Type><AvailabilityZones>${member("<ZoneName>eu-west-1a</ZoneName>")}</AvailabilityZones>`)}</LoadBalancers>`,
          };
        case "DescribeTargetHealth":
          return {
            xml: `<TargetHealthDescriptions>${member("<Target><Id>10.0.0.7</Id><Port>80</Port><AvailabilityZone>eu-west-1a</AvailabilityZone></Target><TargetHealth><State>healthy</State></TargetHealth><HealthCheckPort>8080</HealthCheckPort>")}</TargetHealthDescriptions>`,
          };
        default:
          return {
            xml: `<Attributes>${member(`<Key>load_balancing.cross_zone.enabled</Key><Value>${Action === "DescribeTargetGroupAttributes" ? "use_load_balancer_configuration" : "false"}</Value>`)}</Attributes>`,
          };
      }
    };
    const client = await world.loadBalancing();
    assert.deepEqual(
      (await client.targetGroups()).map(({ name, targetType, balancers }) => [name, targetType, balancers]),
      [
        ["web", "ip", [balancer]],
        ["api", "ip", [balancer]],
      ],
    );
    const checks = (await client.targetGroups()).map(({ check, noticedMs }) => [check, noticedMs]);
    assert.deepEqual(checks, [
      [{ timeoutMs: 6_000, http: { isTls: true, path: "/up", codes: "200,204" } }, 36_000],
      [{ timeoutMs: 5_000 }, undefined],
    ]);
    assert.deepEqual(await client.balancers(), [
      { arn: balancer, name: "front", type: "network", zones: ["eu-west-1a"] },
    ]);
    assert.deepEqual(await client.targets(group), [
      { id: "10.0.0.7", state: "healthy", port: 80, checkPort: 8080, zone: "eu-west-1a" },
    ]);
    assert.deepEqual(
      [[...(await client.attributes(group)).values()], [...(await client.attributes(balancer)).values()]],
      [["use_load_balancer_configuration"], ["false"]],
    );
  });

  it("keeps what the load balancer says about an unhealthy target", async () => {
    const description = "Health checks failed with these codes: [500]";
    say = () => ({
      xml: `<TargetHealthDescriptions><member><Target><Id>i-1</Id></Target><TargetHealth><State>unhealthy</State><Description>${description}</Description></TargetHealth></member></TargetHealthDescriptions>`,
    });
    const [target] = await (await world.loadBalancing()).targets(group);
    assert.equal(target?.description, description);
  });

  it("treats a group that was just deleted as empty, and names a missing permission", async () => {
    say = () => ({ error: "TargetGroupNotFound", status: 400 });
    assert.deepEqual(await (await world.loadBalancing()).targets(group), []);
    say = () => ({ error: "AccessDenied", status: 403 });
    await assert.rejects(
      (await world.loadBalancing()).targetGroups(),
      /AWS DescribeTargetGroups is not allowed for these credentials \(AccessDenied\)/,
    );
  });

  it("quotes an endpoint that lacks the service", async () => {
    say = () => ({ error: "InvalidAction", status: 400, message: "there are no load balancers here" });
    await assert.rejects((await world.loadBalancing()).targetGroups(), {
      name: "ExpectedError",
      message: /there are no load balancers here \(InvalidAction\)/,
    });
  });

  it("finds none in the lab", async () => {
    const lab = await startAws();
    const inLab = worldAt(lab.endpoint);
    try {
      const client = await inLab.loadBalancing();
      assert.deepEqual([await client.targetGroups(), await client.balancers()], [[], []]);
    } finally {
      await inLab.close();
      await lab.close();
    }
  });
});
