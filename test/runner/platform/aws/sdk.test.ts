import assert from "node:assert/strict";
import { actFor, countChanges, type Change, type World } from "../../../../runner/platform/index.ts";
import { ExpectedError } from "../../../../runner/core/errors.ts";
import { readMachines } from "../../../../runner/forecast/reading/machines.ts";
import { startQueryServer, type QueryServer, type Said } from "./query-server.ts";
import { worldAt, worldOf } from "../worlds.ts";
import { freePort } from "../../../scratch.ts";
import type { Ec2Client } from "../../../../runner/platform/aws/ec2.ts";
import { eventually } from "../../../eventually.ts";

const nothing: Said = { xml: "" };
const reserved = (instances: string): string =>
  `<reservationSet><item><instancesSet>${instances}</instancesSet></item></reservationSet>`;

describe("the AWS clients", () => {
  let server: QueryServer;
  let world: World;
  let ec2: Ec2Client;
  let say: (request: Record<string, string>) => Said | Promise<Said>;
  before(async () => {
    server = await startQueryServer((request) => say(request));
  });
  beforeEach(async () => {
    server.requests.length = 0;
    say = () => nothing;
    world = worldAt(server.endpoint);
    ec2 = await world.ec2();
  });
  afterEach(() => world.close());
  after(() => server.close());

  /** Makes the server hang. The signal times out once a request has arrived, so none is left for the next test. */
  function timeOutOnArrival(): AbortSignal {
    const controller = new AbortController();
    say = () => {
      controller.abort(new DOMException("no answer", "TimeoutError"));
      return new Promise<Said>(() => {});
    };
    return controller.signal;
  }

  const notAnswers = {
    "a page of a proxy": "<html><body>Back soon</body></html>",
    nothing: "",
    "half an answer": '<?xml version="1.0"?>\n<DescribeInstancesResponse><reservationSet><item>',
    "another action's answer": "<DescribeVolumesResponse><volumeSet/></DescribeVolumesResponse>",
  };
  for (const [name, raw] of Object.entries(notAnswers)) {
    it(`don't mistake ${name} for an empty list`, async () => {
      say = () => ({ raw });
      await assert.rejects(ec2.instances(), /DescribeInstances: the response is not from AWS/);
    });
  }

  it("retry a read after a malformed answer, but not a change", async () => {
    let asked = 0;
    say = () => ((asked += 1) < 3 ? { raw: "" } : nothing);
    assert.deepEqual(await ec2.instances(), []);
    assert.equal(asked, 3);
    server.requests.length = 0;
    say = () => ({ raw: "" });
    await assert.rejects(ec2.terminate(["i-1"]), /TerminateInstances: the response is not from AWS \(nothing\)/);
    assert.equal(server.requests.length, 1);
  });

  it("read every page", async () => {
    say = ({ Action, NextToken }) => {
      assert.equal(Action, "DescribeInstances");
      const id = NextToken === undefined ? "i-1" : "i-2";
      const item = `<item><instanceId>${id}</instanceId><instanceState><name>running</name></instanceState></item>`;
      const next = NextToken === undefined ? "<nextToken>more</nextToken>" : "";
      return { xml: reserved(item) + next };
    };
    const instances = await ec2.instances();
    assert.deepEqual(
      instances.map(({ id, state }) => [id, state]),
      [
        ["i-1", "running"],
        ["i-2", "running"],
      ],
    );
    assert.equal(world.calls.byAction.get("DescribeInstances"), 2);
  });

  it("read an instance with its name, zone, address and volumes", async () => {
    say = () => ({
      xml: reserved(`<item>
        <instanceId>i-1</instanceId><instanceState><name>running</name></instanceState>
        <privateIpAddress>10.200.0.7</privateIpAddress><placement><availabilityZone>eu-west-1a</availabilityZone></placement>
        <tagSet><item><key>Name</key><value>peer-1.etcd3.test</value></item></tagSet>
        <rootDeviceName>/dev/sda</rootDeviceName>
        <blockDeviceMapping><item><deviceName>/dev/sda</deviceName><ebs><volumeId>vol-0</volumeId><deleteOnTermination>true</deleteOnTermination></ebs></item><item><deviceName>/dev/xvdf</deviceName>
          <ebs><volumeId>vol-1</volumeId><deleteOnTermination>false</deleteOnTermination></ebs></item></blockDeviceMapping>
      </item>`),
    });
    assert.deepEqual(await ec2.instances({ ids: ["i-1"] }), [
      {
        id: "i-1",
        name: "peer-1.etcd3.test",
        zone: "eu-west-1a",
        state: "running",
        address: "10.200.0.7",
        tags: { Name: "peer-1.etcd3.test" },
        volumes: [
          { id: "vol-0", device: "/dev/sda", deleteOnTermination: true, isRoot: true },
          { id: "vol-1", device: "/dev/xvdf", deleteOnTermination: false },
        ],
      },
    ]);
    // By filter, so that an id that EC2 has forgotten doesn't cause an error.
    assert.equal(server.requests[0]?.["Filter.1.Name"], "instance-id");
  });

  it("use only each interface's primary address, as the others belong to pods", async () => {
    const addresses = (first: string, pod: string): string =>
      `<item><privateIpAddressesSet><item><privateIpAddress>${first}</privateIpAddress><primary>true</primary></item>` +
      `<item><privateIpAddress>${pod}</privateIpAddress><primary>false</primary></item></privateIpAddressesSet></item>`;
    const interfaces = addresses("10.200.0.7", "10.200.0.81") + addresses("10.200.0.9", "10.200.0.82");
    say = () => ({
      xml: reserved(
        `<item><instanceId>i-1</instanceId><networkInterfaceSet>${interfaces}</networkInterfaceSet></item>`,
      ),
    });
    const [instance] = await ec2.instances();
    assert.deepEqual(instance!.addresses, ["10.200.0.7", "10.200.0.9"]);
  });

  it("name an unnamed instance after its group, or else its id", async () => {
    const item = (id: string, tags: string) => `<item><instanceId>${id}</instanceId><tagSet>${tags}</tagSet></item>`;
    const tag = (key: string, value: string) => `<item><key>${key}</key><value>${value}</value></item>`;
    const all = [
      item("i-1", tag("aws:autoscaling:groupName", "web")),
      item("i-2", tag("Name", "") + tag("aws:autoscaling:groupName", "web")),
      item("i-3", ""),
    ];
    say = () => ({ xml: reserved(all.join("")) });
    assert.deepEqual(
      (await ec2.instances()).map(({ name }) => name),
      ["web", "web", "i-3"],
    );
  });

  it("read groups and activities", async () => {
    say = ({ Action }) =>
      Action === "DescribeAutoScalingGroups"
        ? {
            xml: `<AutoScalingGroups><member><AutoScalingGroupName>peer-1</AutoScalingGroupName>
              <AutoScalingGroupARN>arn:aws:autoscaling:eu-west-1:123456789012:autoScalingGroup:1:autoScalingGroupName/peer-1</AutoScalingGroupARN><MinSize>1</MinSize><MaxSize>1</MaxSize>
              <DesiredCapacity>1</DesiredCapacity><AvailabilityZones><member>eu-west-1a</member></AvailabilityZones>
              <Instances><member><InstanceId>i-1</InstanceId><AvailabilityZone>eu-west-1a</AvailabilityZone>
              <LifecycleState>InService</LifecycleState><HealthStatus>Healthy</HealthStatus><WeightedCapacity>4</WeightedCapacity></member></Instances></member></AutoScalingGroups>`,
          }
        : {
            xml: `<Activities><member><ActivityId>a-1</ActivityId><AutoScalingGroupName>peer-1</AutoScalingGroupName>
              <StatusCode>InProgress</StatusCode><Cause>gone</Cause><StartTime>2026-01-02T03:04:05Z</StartTime></member></Activities>`,
          };
    const client = await world.autoScaling();
    const [group] = await client.groups();
    assert.deepEqual(
      [group?.name, group?.desired, group?.members[0]?.healthy, group?.members[0]?.weight],
      ["peer-1", 1, true, 4],
    );
    assert.match(group?.arn ?? "", /^arn:aws:autoscaling:eu-west-1:123456789012:/);
    const [activity] = await client.activities({});
    assert.deepEqual(
      [activity?.status, activity?.cause, activity?.startedAtMs],
      ["InProgress", "gone", Date.UTC(2026, 0, 2, 3, 4, 5)],
    );
  });

  it("terminate a machine as a crash, unless asked to shut it down first", async () => {
    await ec2.terminate(["i-1"]);
    await ec2.terminate(["i-1"], { shutdown: true });
    assert.deepEqual(
      server.requests.map(({ SkipOsShutdown }) => SkipOsShutdown),
      ["true", undefined],
    );
  });

  it("read a machine's protections", async () => {
    say = ({ Attribute }) => ({ xml: `<${Attribute}><value>${Attribute === "disableApiStop"}</value></${Attribute}>` });

    assert.deepEqual(
      [await ec2.isProtected("i-1", "disableApiStop"), await ec2.isProtected("i-1", "disableApiTermination")],
      [true, false],
    );
  });

  it("split large queries into as many requests as AWS needs", async () => {
    const many = Array.from({ length: 250 }, (_, index) => `x-${index}`);
    const autoScaling = await world.autoScaling();
    const asked = async (call: Promise<unknown>, value: RegExp): Promise<number[]> => {
      await call;
      return server.requests.splice(0).map((request) => Object.keys(request).filter((key) => value.test(key)).length);
    };
    assert.deepEqual(await asked(ec2.instances({ ids: many }), /^Filter\.1\.Value\./), [200, 50]);
    assert.deepEqual(await asked(ec2.volumes({ ids: many }), /^Filter\.1\.Value\./), [200, 50]);
    assert.deepEqual(
      await asked(autoScaling.groups({ names: many.slice(0, 120) }), /^AutoScalingGroupNames\./),
      [50, 50, 20],
    );
    assert.deepEqual(await asked(autoScaling.groups(), /^AutoScalingGroupNames\./), [0]);
  });

  it("show the template of a mixed instances policy to a forecast, but not as one that a fault may swap", async () => {
    const xml = `<AutoScalingGroups><member><MixedInstancesPolicy><LaunchTemplate><LaunchTemplateSpecification>
      <LaunchTemplateId>lt-gone</LaunchTemplateId>
      </LaunchTemplateSpecification></LaunchTemplate></MixedInstancesPolicy></member></AutoScalingGroups>`;
    say = ({ Action }) => (Action === "DescribeAutoScalingGroups" ? { xml } : nothing);
    const { groups } = await readMachines(world, (_part, read) => read(), undefined);
    assert.deepEqual([groups[0]!.template, groups[0]!.lostTemplate], ["lt-gone", "lt-gone"]);
    assert.equal((await (await world.autoScaling()).groups())[0]!.launchTemplate, undefined);
  });

  it("create a launch template whose bid can't win, however small the instance type", async () => {
    say = () => ({ xml: "<launchTemplate><launchTemplateId>lt-1</launchTemplateId></launchTemplate>" });

    const types = {
      "t4g.nano": "t4g.large",
      "t3.micro": "t3.large",
      "t2.small": "t2.large",
      "c7g.medium": "c7g.large",
      "t1.micro": "m1.large",
      "m5.xlarge": "m5.xlarge",
    };
    for (const instanceType of Object.keys(types))
      await ec2.createHopelessTemplate({ name: "x", basics: { image: "ami-1", instanceType }, tags: {} });
    assert.deepEqual(
      server.requests.map((request) => request["LaunchTemplateData.InstanceType"]),
      Object.values(types),
    );
    for (const request of server.requests)
      assert.equal(request["LaunchTemplateData.InstanceMarketOptions.SpotOptions.MaxPrice"], "0.002");
  });

  it("derive the answering region from its zones, in one request", async () => {
    const zone = (name: string, region: string) =>
      `<item><zoneName>${name}</zoneName><regionName>${region}</regionName></item>`;
    say = () => ({
      xml: `<availabilityZoneInfo>${zone("us-east-1a", "us-east-1")}${zone("us-east-1-bos-1a", "us-east-1")}</availabilityZoneInfo>`,
    });
    assert.deepEqual(await ec2.regions(), ["us-east-1"]);
    assert.deepEqual(
      server.requests.map(({ Action }) => Action),
      ["DescribeAvailabilityZones"],
    );
    say = () => nothing;
    assert.deepEqual(await ec2.regions(), []);
  });

  it("name the version and the run in audit logs", async () => {
    say = () => ({ xml: "<Account>123456789012</Account>" });
    assert.equal(await (await world.sts()).accountId(), "123456789012");
    assert.match(server.requests[0]?.["agent"] ?? "", /firedrill\/1\.2\.3 run\/run-1/);
  });

  it("name only the version outside a run", async () => {
    say = () => ({ xml: "<Account>123456789012</Account>" });
    const doctor = worldAt(server.endpoint, { run: undefined });
    await (await doctor.sts()).accountId();
    await doctor.close();
    const agent = server.requests[0]?.["agent"] ?? "";
    assert.match(agent, /firedrill\/1\.2\.3/);
    assert.doesNotMatch(agent, /run\//);
  });

  it("retry when throttled, and report it once", async () => {
    let left = 2;
    say = () => ((left -= 1) >= 0 ? { error: "RequestLimitExceeded", status: 503 } : nothing);
    const told: string[] = [];
    world.onNote((text) => told.push(text));
    assert.deepEqual(await ec2.instances(), []);
    assert.equal(world.calls.byAction.get("DescribeInstances"), 3);
    assert.equal(told.length, 1);
    assert.match(told[0]!, /throttling DescribeInstances \(RequestLimitExceeded\)/);
  });

  describe("record each call that changes something", () => {
    let told: Change[];
    beforeEach(() => {
      told = [];
      world.onChange((change) => told.push(change));
    });
    const inShort = () => told.map(({ action, target, requestId, outcome }) => [action, target, requestId, outcome]);

    it("with its resources, request id and fault, but no reads", async () => {
      const groups = await world.autoScaling();
      await ec2.instances();
      await actFor({ fault: "kill", during: "inject" }, () => ec2.terminate(["i-1", "i-2"]));
      await groups.suspend("peer-1", ["Launch"]);
      assert.deepEqual(inShort(), [
        ["TerminateInstances", "i-1, i-2", "req-2", "done"],
        ["SuspendProcesses", "peer-1, Launch", "req-3", "done"],
      ]);
      assert.deepEqual(
        told.map(({ service, act }) => [service, act]),
        [
          ["ec2", { fault: "kill", during: "inject" }],
          ["autoscaling", undefined],
        ],
      );
      assert.ok(told.every(({ sentMs, endedMs }) => sentMs <= endedMs));
    });

    it("each attempt separately, with the reason for a refusal", async () => {
      let left = 1;
      say = () =>
        (left -= 1) >= 0
          ? { error: "RequestLimitExceeded", status: 503 }
          : { error: "UnauthorizedOperation", status: 403 };
      await assert.rejects(ec2.stop(["i-1"]));
      assert.deepEqual(inShort(), [
        ["StopInstances", "i-1", "req-1", "RequestLimitExceeded"],
        ["StopInstances", "i-1", "req-2", "UnauthorizedOperation"],
      ]);
    });

    it("and count it for an undo, unless it was throttled or rejected", async () => {
      const counted = async (call: () => Promise<unknown>): Promise<number> => {
        const counter = { changes: 0 };
        await Promise.allSettled([countChanges(counter, call)]);
        return counter.changes;
      };
      const stop = () => ec2.stop(["i-1"]);
      assert.deepEqual([await counted(() => ec2.instances()), await counted(stop)], [0, 1]);
      const answers = [
        { error: "RequestLimitExceeded", status: 503 },
        { error: "InternalError", status: 500 },
        { error: "UnauthorizedOperation", status: 403 },
      ];
      say = () => answers.shift()!;
      assert.deepEqual([await counted(stop), answers], [1, []]);
    });

    it("without a request id when no answer came", async () => {
      await assert.rejects(ec2.stop(["i-1"], { signal: timeOutOnArrival() }));
      await eventually("the call to be reported", () => told.length > 0);
      assert.deepEqual(inShort(), [["StopInstances", "i-1", null, "no answer (AbortError)"]]);
    });

    it("but no dry runs", async () => {
      say = () => ({ error: "DryRunOperation", status: 412 });
      assert.equal(await ec2.mayWe("StopInstances", { instances: [{ InstanceId: "i-1" }] }), "allowed");
      assert.deepEqual(told, []);
      assert.deepEqual([...world.calls.byAction], [["StopInstances (dry run)", 2]]);
    });
  });

  it("stop waiting at once when aborted", async () => {
    await assert.rejects(ec2.instances({ signal: timeOutOnArrival() }), { name: "TimeoutError" });
  });

  it("count an already terminating machine as their kill only if they asked before", async () => {
    const groups = await world.autoScaling();
    let left = 1;
    say = () =>
      (left -= 1) >= 0 ? { error: "InternalFailure", status: 500 } : { error: "ValidationError", status: 400 };
    await groups.terminate("i-1");
    await assert.rejects(groups.terminate("i-1"), { name: "ValidationError" });
  });

  it("send nothing when there is nothing to kill", async () => {
    say = () => assert.fail("asked");
    await ec2.terminate([]);
  });

  const mistakes: [string, Said, RegExp][] = [
    [
      "is not allowed",
      { error: "UnauthorizedOperation", status: 403 },
      /TerminateInstances is not allowed.*UnauthorizedOperation.*IAM/,
    ],
    ["has expired credentials", { error: "RequestExpired", status: 400 }, /credentials have expired.*log in again/],
    ["has wrong credentials", { error: "AuthFailure", status: 401 }, /does not accept the credentials.*AuthFailure/],
  ];
  for (const [what, said, expected] of mistakes) {
    it(`explain it when one ${what}`, async () => {
      say = () => said;

      await assert.rejects(
        ec2.terminate(["i-1"]),
        (error) => error instanceof ExpectedError && expected.test(error.message),
      );
    });
  }

  it("explain an unreachable endpoint", async () => {
    const port = await freePort();
    const lost = worldAt(`http://127.0.0.1:${port}`);
    await assert.rejects(
      (await lost.ec2()).instances(),
      (error) => error instanceof ExpectedError && error.message.includes(`http://127.0.0.1:${port} can't be reached`),
    );
    await lost.close();
  });

  it("are unavailable in an environment without AWS", () =>
    assert.rejects(worldOf({}).ec2(), /^ExpectedError: environment x has no aws section/));
});
