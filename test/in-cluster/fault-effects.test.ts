import { basename } from "node:path";
import type { V1NodeList, V1PodList } from "@kubernetes/client-node";
import { parse, stringify } from "yaml";
import { labEnvironmentFile } from "../../lab/index.ts";
import { brokerHosts, brokers } from "../../lab/kubernetes/names.ts";
import { clusterUnderTest } from "../e2e/cluster-under-test.ts";
import { startFiredrill } from "../e2e/firedrill.ts";
import { changes, injectAndUndo, type Effect } from "../e2e/inject-and-undo.ts";
import { insideLab } from "../e2e/inside-lab.ts";
import { sharedEventsLab } from "../e2e/shared-lab.ts";
import { put, textAt } from "../scratch.ts";

const edge = "api.bank.eu-west-1.i.lab.example.com";
const url = `http://${edge}/accounts/acc_1`;
const zone = "eu-west-1a";
const accounts = { namespace: "bank", owner: "deployment/accounts" };
const latency = {
  kind: "mesh-latency",
  for: "3m",
  delay: "1s",
  of: ["accounts.bank"],
  select: { namespace: "mesh", owner: "daemonset/linkerd" },
};

describe("the effects of faults on the lab's bank:", () => {
  const cluster = clusterUnderTest(sharedEventsLab);
  const probe = { kind: "pods-ready", select: accounts };

  async function expectEffect(fault: object, effect: Effect & { response?: object }): Promise<void> {
    // None of these faults logs in, and with ssh each run would first search every machine.
    const lab = parse(textAt(await labEnvironmentFile(cluster.lab))) as object;
    const env = put(cluster.runs.drills(), "env.yaml", stringify({ ...lab, reach: undefined, walls: undefined }));
    const start = (file: string) => startFiredrill(["run", file, "--env", env, "--out", cluster.runs.path, "--yes"]);
    await injectAndUndo(start, { faults: [fault], probe, ...effect });
  }

  /** The status is 0 if there was no answer. */
  async function request(...args: string[]): Promise<{ status: number; seconds: number }> {
    const format = "%{http_code} %{time_total}";
    const { stdout } = await insideLab(cluster.lab, "curl", "-sm", "3", "-o", "/dev/null", "-w", format, ...args);
    const [status, seconds] = stdout.split(" ").map(Number);
    return { status: status!, seconds: seconds! };
  }
  const get = async <T>(path: string) => JSON.parse(await cluster.kubectl("get", "--raw", `/api/v1/${path}`)) as T;
  const isReady = ({ status }: { status?: { conditions?: { type: string; status: string }[] } }) =>
    status?.conditions?.some((one) => one.type === "Ready" && one.status === "True");
  const readyPods = async () =>
    (await get<V1PodList>("namespaces/bank/pods?labelSelector=app=accounts")).items.filter(isReady);
  const usableNodes = async () =>
    (await get<V1NodeList>("nodes")).items.filter((node) => isReady(node) && !node.spec!.unschedulable);

  it("network-deny drops a pod's packets until it is undone", async () => {
    const { metadata, spec, status } = (await readyPods())[0]!;
    const health = `http://${status!.podIP}:${spec!.containers[0]!.ports![0]!.containerPort}/healthz`;
    await expectEffect(
      { kind: "network-deny", for: "3m", select: { namespace: "bank", names: [metadata!.name] } },
      changes(async () => (await request(health)).status, 200, 0),
    );
  });

  it("mesh-latency delays requests until it is undone", async () => {
    const speed = async () => {
      const { status, seconds } = await request(url);
      return status === 200 && (seconds < 1 ? "quick" : "slow");
    };
    await expectEffect(latency, changes(speed, "quick", "slow"));
  });

  it("zonal-shift takes a zone out of the load balancer's name until it is undone", async () => {
    const addresses = async () => (await cluster.inside("getent", "ahostsv4", edge)).match(/STREAM/g)!.length;
    const response = { kind: "zonal-shift", select: { names: ["edge"], zone } };
    await expectEffect({ ...latency, select: { ...latency.select, zone } }, { response, ...changes(addresses, 3, 2) });
  });

  it("edge-rule blocks the run's requests until it is undone", async () => {
    const run = () => (cluster.runs.isEmpty() ? "none" : basename(cluster.runs.newest()));
    const select = { namespace: "bank", owner: "deployment/api-gateway" };
    await expectEffect(
      { kind: "edge-rule", for: "3m", acl: "edge", url, select },
      changes(async () => (await request("-H", `x-firedrill-run: ${run()}`, url)).status, 200, 403),
    );
  });

  it("event-poison reaches a consumer, which sets the event aside and goes on", async () => {
    interface Stream {
      name: string;
      state: { last_seq: number };
      consumer_detail?: { name: string; num_pending: number; num_ack_pending: number }[];
    }
    async function stream(name: string): Promise<Stream> {
      const text = await cluster.inside("curl", "-s", `${brokerHosts[0]}:${brokers.monitorPort}/jsz?consumers=true`);
      const { account_details } = JSON.parse(text) as { account_details: { stream_detail?: Stream[] }[] };
      return account_details.flatMap((one) => one.stream_detail ?? []).find((one) => one.name === name)!;
    }
    // Nobody pays meanwhile, so the ledger only publishes what it refuses.
    const published = async () => (await stream("ledger")).state.last_seq;
    const before = await published();
    await expectEffect(
      { kind: "event-poison", topic: "payments.made", select: { namespace: "bank", owner: "deployment/ledger" } },
      {
        isHit: async () => (await published()) === before + 1,
        async isHealthy() {
          const ledger = (await stream("payments")).consumer_detail?.find(({ name }) => name === "ledger");
          return ledger?.num_pending === 0 && ledger.num_ack_pending === 0;
        },
      },
    );
  });

  for (const fault of [{ kind: "node-drain", for: "3m" }, { kind: "node-loss" }])
    it(`${fault.kind} takes a node and its pods, and the cluster gets as many back`, async () => {
      const [nodes, pods] = [await usableNodes(), await readyPods()];
      const node = pods[0]!.spec!.nodeName;
      await expectEffect(
        { ...fault, select: { names: [node] } },
        {
          isHit: async () =>
            (await usableNodes()).every(({ metadata }) => metadata!.name !== node) &&
            (await readyPods()).every(({ spec }) => spec!.nodeName !== node),
          isHealthy: async () =>
            (await usableNodes()).length === nodes.length && (await readyPods()).length === pods.length,
        },
      );
    });
});
