import { changes, injectAndUndo, type Effect } from "../e2e/inject-and-undo.ts";
import {
  createNamespace,
  newUser,
  requireNoRequests,
  onNode,
  run,
  useCluster,
  type Namespace,
  type User,
} from "./cluster/index.ts";
import { installMesh, meshedClient } from "./mesh/index.ts";

describe("the effects of faults on real pods:", function () {
  this.timeout("6m");
  useCluster();
  let shop: Namespace;
  let user: User;

  async function setUp(mesh?: "istio"): Promise<void> {
    shop = await createNamespace("effects", { labels: { drills: "allowed" } });
    if (mesh) await installMesh(mesh, { namespaces: [shop.name], strict: true });
    await shop.deploy("web", { replicas: mesh ? 1 : 2, args: ["--drain-ms=0"] });
    user = newUser();
    await user.expectExit(0, "init", "--namespace", shop.name, "--name", shop.name);
    requireNoRequests(user);
  }

  function expectEffect(fault: object, effect: Effect): Promise<void> {
    const select = { namespace: shop.name, owner: "deployment/web" };
    const injection = { faults: [{ select, ...fault }], probe: { kind: "pods-ready", select }, ...effect };
    return injectAndUndo((file) => user.start("run", file, "--yes"), injection);
  }

  describe("without a mesh,", () => {
    before(() => setUp());
    beforeEach(() => shop.rolledOut("web"));
    const readyPods = async () =>
      (await shop.pods("app=web")).filter(({ status }) => status?.containerStatuses?.[0]?.ready);
    const countReady = async () => (await readyPods()).length;

    for (const kind of ["pod-kill", "pod-evict", "rollout-restart"])
      it(`${kind} ends a container's process, and its pod is replaced`, async () => {
        const { metadata, spec, status } = (await readyPods())[0]!;
        const id = status!.containerStatuses![0]!.containerID!.split("//")[1]!;
        const select = { namespace: shop.name, names: [metadata!.name] };
        await expectEffect(kind === "rollout-restart" ? { kind } : { kind, select }, {
          isHit: async () => !(await run(onNode(spec!.nodeName!, "ps", "-ewwo", "state,comm,cgroup"))).includes(id),
          isHealthy: async () => (await countReady()) === 2,
        });
      });

    it("deployment-scale removes a pod until it is undone", () =>
      expectEffect({ kind: "deployment-scale", to: 1, for: "3m" }, changes(countReady, 2, 1)));
  });

  it("route-error fails a client's requests, and route-delay slows them, until they are undone", async () => {
    await setUp("istio");
    const client = await meshedClient(shop, "web", { perSecond: 10, timeoutMs: 10_000 });
    async function lately(): Promise<string> {
      const answers = (await client.seen()).answers.slice(-10);
      const outcomes = answers.map(({ outcome, tookMs }) => (tookMs < 1_900 ? outcome : `slow ${outcome}`));
      return [...new Set(outcomes)].join();
    }
    const all = { share: "100%", for: "3m" };
    await expectEffect({ kind: "route-error", ...all }, changes(lately, "200", "500"));
    await expectEffect({ kind: "route-delay", delay: "2s", ...all }, changes(lately, "200", "slow 200"));
  });
});
