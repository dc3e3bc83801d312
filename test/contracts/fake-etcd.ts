import { EtcdFailure } from "../../runner/platform/etcd/failure.ts";
import type { EtcdFleet, EtcdMemberClient } from "../../runner/platform/etcd/client.ts";
import type { FakeAccount } from "../runner/faults/aws/fake-account.ts";

/** Nine etcd members on the fake machines. Each answers while its machine runs. */
export function fakeEtcd(aws: FakeAccount): EtcdFleet {
  const machines = [...aws.instances.values()].map(({ id, name }) => ({
    id,
    name,
    memberId: id.replace(/^i-(.*)$/, "$1$1$1"),
  }));
  const listed = machines.map(({ name, memberId }) => ({
    id: memberId,
    name: name.split(".")[0]!,
    learner: false,
    clientUrls: [`http://${name}:2379`],
  }));
  const runs = (id: string): boolean => aws.instances.get(id)?.state === "running";
  const statusOf = ({ id, memberId }: (typeof machines)[number]) => {
    if (!runs(id)) return new EtcdFailure("silent", "no answer");
    const leader = aws.isCutOff(id)
      ? undefined
      : machines.find((one) => runs(one.id) && !aws.isCutOff(one.id))!.memberId;
    return {
      leader,
      term: 4,
      raftIndex: 100,
      dbSizeBytes: 1_000,
      version: "3.5.16",
      clusterId: "cafe",
      memberId,
      revision: 7,
    };
  };
  /** Keys and alarms are shared by all members. */
  const whileRunning = (id: string): Partial<EtcdMemberClient> => {
    const { alarms, setNoSpace, put, deletePrefix, keys, store } = aws.etcd.fleet().members[0]!;
    const runningOnly =
      <Rest extends unknown[], Given>(call: (...given: Rest) => Promise<Given>) =>
      async (...given: Rest): Promise<Given> => {
        if (!runs(id)) throw new EtcdFailure("silent", "no answer");
        return call(...given);
      };
    return {
      alarms: runningOnly(alarms),
      setNoSpace: runningOnly(setNoSpace),
      put: runningOnly(put),
      deletePrefix: runningOnly(deletePrefix),
      keys: runningOnly(keys),
      store(prefix) {
        const { range, txn, ...rest } = store(prefix);
        return { ...rest, range: runningOnly(range), txn: runningOnly(txn) };
      },
    };
  };
  const members = machines.map((machine): EtcdMemberClient => {
    const client: Partial<EtcdMemberClient> = {
      ...whileRunning(machine.id),
      host: machine.name,
      port: 2379,
      name: machine.name.split(".")[0]!,
      async status() {
        const status = statusOf(machine);
        if (status instanceof EtcdFailure) throw status;
        return status;
      },
      takesConnections: async () => aws.takesConnections(machine.id),
      members: async () => listed,
    };
    return client as EtcdMemberClient;
  });
  return { members, warm: async () => {}, statuses: async () => machines.map(statusOf), close: async () => {} };
}
