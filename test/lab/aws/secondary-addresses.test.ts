import assert from "node:assert/strict";
import { eventually } from "../../eventually.ts";
import { startAws, type AwsUnderTest } from "./aws-under-test.ts";

describe("lab EC2: secondary addresses of an interface", () => {
  let lab: AwsUnderTest;
  beforeEach(async () => (lab = await startAws()));

  const runs = async (): Promise<{ id: string; eni: string; address: string }> => {
    const id = await lab.runInstance({ InstanceType: "t3.medium" });
    const { NetworkInterfaces, PrivateIpAddress } = await lab.instance(id);
    return { id, eni: NetworkInterfaces![0]!.NetworkInterfaceId!, address: PrivateIpAddress! };
  };
  const assign = async (eni: string, count: number): Promise<string[]> => {
    const answer = await lab.ec2.assignPrivateIpAddresses({
      NetworkInterfaceId: eni,
      SecondaryPrivateIpAddressCount: count,
    });
    assert.equal(answer.NetworkInterfaceId, eni);
    return answer.AssignedPrivateIpAddresses!.map((each) => each.PrivateIpAddress!);
  };
  const shown = async (eni: string): Promise<[string, boolean][]> => {
    const { NetworkInterfaces } = await lab.ec2.describeNetworkInterfaces({ NetworkInterfaceIds: [eni] });
    return NetworkInterfaces![0]!.PrivateIpAddresses!.map((each) => [each.PrivateIpAddress!, each.Primary!]);
  };

  it("come from the subnet, and are listed, filtered and routed like the primary one", async () => {
    const { id, eni, address } = await runs();
    const free = async () => (await lab.subnets())[0]!.AvailableIpAddressCount!;
    const before = await free();
    const assigned = await assign(eni, 2);
    assert.equal(new Set([...assigned, address]).size, 3);
    assert.deepEqual(await shown(eni), [[address, true], ...assigned.map((each) => [each, false])]);
    assert.deepEqual((await lab.instance(id)).NetworkInterfaces![0]!.PrivateIpAddresses!.length, 3);
    assert.deepEqual(lab.hypervisor.routed.get(id), assigned);
    const rules = lab.hypervisor.network();
    assert.deepEqual(rules.guarded, [address, ...assigned]);
    assert.deepEqual(rules.groups[0]!.addresses, [address, ...assigned]);
    assert.equal(await free(), before - 2);
  });

  it("go back to the subnet when they are unassigned", async () => {
    const { id, eni, address } = await runs();
    const [first, second] = await assign(eni, 2);
    await lab.ec2.unassignPrivateIpAddresses({ NetworkInterfaceId: eni, PrivateIpAddresses: [first!] });
    assert.deepEqual(await shown(eni), [
      [address, true],
      [second, false],
    ]);
    assert.deepEqual(lab.hypervisor.routed.get(id), [second]);
    assert.deepEqual(lab.hypervisor.network().guarded, [address, second]);
  });

  it("are refused past the limit of the instance type, all or none", async () => {
    const { eni, address } = await runs();
    await assert.rejects(assign(eni, 6), {
      name: "PrivateIpAddressLimitExceeded",
      message: "Number of private addresses will exceed limit.",
    });
    assert.deepEqual(await shown(eni), [[address, true]]);
    assert.equal((await assign(eni, 5)).length, 5);
  });

  it("need an existing interface, and addresses that it has", async () => {
    const { eni, address } = await runs();
    const unassign = (NetworkInterfaceId: string, ...PrivateIpAddresses: string[]) =>
      lab.ec2.unassignPrivateIpAddresses({ NetworkInterfaceId, PrivateIpAddresses });
    await assert.rejects(assign("eni-0123456789abcdef0", 1), { name: "InvalidNetworkInterfaceID.NotFound" });
    await assert.rejects(unassign("eni-xyz", "10.200.1.9"), { name: "InvalidNetworkInterfaceID.Malformed" });
    await assert.rejects(unassign(eni, "10.200.1.99"), { name: "InvalidParameterValue" });
    await assert.rejects(unassign(eni, address), { name: "InvalidParameterValue" });
    await assert.rejects(lab.ec2.assignPrivateIpAddresses({ NetworkInterfaceId: eni }), {
      name: "MissingParameter",
    });
  });

  it("outlive a stop, and vanish with the instance", async () => {
    const { id, eni } = await runs();
    const assigned = await assign(eni, 1);
    await lab.stop(id);
    await lab.instanceIn(id, "stopped");
    assert.equal(lab.hypervisor.routed.get(id), undefined);
    await lab.start(id);
    await eventually("its addresses to be routed again", () => lab.hypervisor.routed.get(id)?.[0] === assigned[0]);
    await lab.terminate(id);
    await lab.instanceIn(id, "terminated");
    await eventually("nobody to be guarded", () => lab.hypervisor.network().guarded.length === 0);
  });
});
