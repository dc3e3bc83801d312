import assert from "node:assert/strict";
import type { SurveyResult } from "../../runner/campaigns/index.ts";
import { noteUntested } from "../notes.ts";
import {
  account,
  byRoute,
  clients,
  onServer,
  paths,
  policy,
  policyCases,
  server,
} from "../runner/platform/linkerd-policies.ts";
import { commandsIn } from "../printed-commands.ts";
import {
  addImages,
  createNamespace,
  images,
  newUser,
  until,
  useCluster,
  workload,
  type Namespace,
  type User,
} from "./cluster/index.ts";
import { verdictText } from "../verdict-text.ts";
import { installMesh, meshedClient } from "./mesh/index.ts";
import { isRealLinkerd } from "./mesh/linkerd.ts";

const defaultPolicy = "config.linkerd.io/default-inbound-policy";
const onlyFront = [server("web"), policy("front", onServer("web"), account("front"))];
// A pod without a request is the first to starve on a busy node.
const onePod = { replicas: 1, container: { resources: { requests: { cpu: "100m" } } } };
const asFront = { path: "/cart", timeoutMs: 10_000, pod: { serviceAccountName: "front" } };

async function meshedNamespace(byDefault: string, placement: "native" | "first" = "native") {
  const shop = await createNamespace("policies", {
    labels: { drills: "allowed" },
    annotations: { [defaultPolicy]: byDefault },
  });
  await installMesh("linkerd", { namespaces: [shop.name], placement });
  await shop.apply({ apiVersion: "v1", kind: "ServiceAccount", metadata: { name: "front" } });
  return shop;
}

async function userOf(shop: Namespace, options?: Parameters<typeof newUser>[0]) {
  const user = newUser(options);
  await user.expectExit(0, "init", "--namespace", shop.name, "--name", shop.name);
  return user;
}

const drill = (name: string, ...settings: string[]) => [
  name,
  ...["workload=web", ...settings].flatMap((one) => ["--set", one]),
];
const slow = drill("mesh-slow-requests", "for=15s", "rate=10/s");

/** Pastes the commands with which a plan is refused. @returns the refusal */
async function allow(user: User, args: string[]): Promise<string> {
  const { stderr } = await user.expectExit(3, "plan", ...args);
  const commands = commandsIn(stderr);
  assert.ok(commands.length > 0, stderr);
  await user.shell(commands.join(" && "));
  return stderr;
}

/** A pod that asks web with busybox. Without a service account, it is outside the mesh. @returns a function for the statuses */
async function wgetAs(shop: Namespace, serviceAccountName: string | undefined) {
  const name = `wget-${serviceAccountName}`;
  await shop.apply({
    apiVersion: "v1",
    kind: "Pod",
    metadata: { name, annotations: { "linkerd.io/inject": serviceAccountName ? "enabled" : "disabled" } },
    spec: {
      serviceAccountName,
      terminationGracePeriodSeconds: 1,
      containers: [{ name: "sh", image: images.busybox, command: ["sleep", "3600"] }],
    },
  });
  await shop.kubectl("wait", `pod/${name}`, "--for=condition=Ready", "--timeout=2m");
  return async (service: string, asked: readonly string[]): Promise<string[]> => {
    const script = `for path; do wget -qSO /dev/null http://${service}$path 2>&1 | head -1; done`;
    const output = await shop.kubectl("exec", name, "--container=sh", "--", "sh", "-c", script, "sh", ...asked);
    return output.match(/(?<=HTTP\/1.1 )\d+/g) ?? [];
  };
}

const addressOf = (shop: Namespace) => shop.kubectl("get", "service/web", "--output=jsonpath={.spec.clusterIP}");

describe("drills under Linkerd's policies", function () {
  this.timeout("15m");
  useCluster();

  const cases = [
    ["a Server", onlyFront, "native"],
    ["routes", byRoute, "first"],
  ] as const;
  for (const [name, objects, placement] of cases.slice(0, isRealLinkerd ? 2 : 1))
    it(`refuse a delay with policies on ${name}; once allowed, no caller loses or gains access`, async () => {
      const shop = await meshedNamespace("deny", placement);
      await shop.apply(...objects);
      await shop.deploy("web", onePod);
      const [user, client, denied] = await Promise.all([
        userOf(shop),
        meshedClient(shop, "web", asFront),
        wgetAs(shop, "default"),
      ]);
      assert.match(await allow(user, slow), /delayed requests would get 403/);

      await user.expectExit(0, "run", "--yes", ...slow);

      // A run of its own, as a caller that gets 403 rules out held.
      const run = user.start("run", "--yes", ...drill("mesh-slow-requests", "for=5m", "rate=5/s"));
      const isDelayed = async () =>
        (await shop.names("policy.linkerd.io/v1beta3/httproutes")).some((route) => /^firedrill-\w{16}$/.test(route)) &&
        (await client.seen(Date.now() - 5_000)).answers.some(({ tookMs }) => tookMs >= 2_000);
      await until("delayed requests", isDelayed, 300_000);
      const statuses = await denied(await addressOf(shop), [
        ...Array<string>(40).fill("/cart"),
        ...Array<string>(15).fill("/healthz"),
      ]);
      assert.match(statuses.join(), /^(403,){40}(200,?){15}$/);
      run.child.kill("SIGINT");
      await run.ended;
      assert.equal((await client.seen()).failed, 0);
    });

  it("work without the right to read policies until there is one, and then break nothing", async () => {
    const shop = await meshedNamespace("all-unauthenticated");
    const user = await userOf(shop, { kubeconfig: await shop.admin() });
    const resources = ["httproutes", "grpcroutes", "serviceprofiles"];
    const rules = [{ apiGroups: ["*"], resources, verbs: ["*"] }];
    await shop.apply({ apiVersion: "rbac.authorization.k8s.io/v1", kind: "Role", metadata: { name: "routes" }, rules });
    await shop.kubectl("create", "rolebinding", "routes", "--role=routes", `--serviceaccount=${shop.name}:team`);
    await shop.deploy("web", onePod);
    const client = await meshedClient(shop, "web", asFront);
    await user.expectExit(0, "run", "--yes", ...slow);

    await shop.apply(...onlyFront.toReversed());
    await client.served();
    const sinceMs = Date.now();
    await user.expectExit(5, "run", "--yes", ...slow);
    assert.match(verdictText(user.report().verdict), /may not list Servers/);
    await user.expectExit(4, "run", "--yes", ...slow, "--set", "path=/cart");
    assert.match(
      verdictText(user.report().verdict),
      /No fault was injected[^]*Next: if a policy of the mesh denies these requests/,
    );
    assert.doesNotMatch(verdictText(user.report().verdict), /credentials/);
    assert.equal((await client.seen(sinceMs)).failed, 0);
  });

  if (!isRealLinkerd)
    return noteUntested("Linkerd's policies on routes, networks and gRPC", "FIREDRILL_LINKERD is not set");

  it("measure a gRPC workload with gRPC calls, or say what to do", async () => {
    const image = "docker.io/test/etcd:1";
    await addImages({ name: image, programs: ["/usr/bin/etcd"], entrypoint: ["etcd"] });
    const shop = await meshedNamespace("deny");
    const [deployment, service] = workload("web", {
      args: [
        "--data-dir=/tmp/data",
        "--listen-client-urls=http://0.0.0.0:8080",
        "--advertise-client-urls=http://web:80",
      ],
      container: {
        image,
        readinessProbe: { tcpSocket: { port: 8080 }, periodSeconds: 1 },
        lifecycle: { preStop: { sleep: { seconds: 5 } } },
      },
    });
    service.spec!.ports![0]!.name = "grpc";
    await shop.apply(deployment, service, server("web", { proxyProtocol: "gRPC" }), onlyFront[1]!);
    await shop.rolledOut("web");
    const user = await userOf(shop);
    const kill = drill("mesh-proxy-kill", "at-least=50%");
    assert.match(await allow(user, kill), /doesn't allow POST \/grpc.health.v1.Health\/Check/);
    assert.match((await user.expectExit(3, "plan", ...kill, "--set", "path=/health")).stderr, /leave out path/);
    assert.match((await user.expectExit(3, "plan", ...slow)).stderr, /speaks grpc.*dependency-loss/);
    await user.expectExit(0, "run", "--yes", ...kill);
    assert.equal(user.report().probes.find(({ name }) => name === "requests")!.kind, "grpc");
  });

  it("let a survey ask a path once its observer is admitted", async () => {
    const shop = await meshedNamespace("deny");
    await shop.apply(...onlyFront);
    await shop.deploy("web");
    const user = await userOf(shop);
    const survey = ["survey", "--yes", "--only", "evicted", "--set", "web.path=/cart", "--set", "web.rate=10/s"];
    const { stdout } = await user.expectExit(3, ...survey);
    assert.match(stdout, /doesn't allow GET \/cart/);
    await user.shell(commandsIn(stdout).join(" && "));
    const { cells } = JSON.parse((await user.expectExit(0, ...survey, "--json")).stdout) as SurveyResult;
    assert.ok(cells[0]!.requests!.sent > 0);
  });

  it("rest on a table of policies with which Linkerd agrees", async () => {
    const shop = await meshedNamespace("deny");
    // Some policies shut the kubelet out.
    const readinessProbe = { httpGet: { path: "/healthz", port: "http" }, periodSeconds: 2, failureThreshold: 1_000 };
    const [asking] = await Promise.all([
      Promise.all(clients.map((name) => wgetAs(shop, name))),
      shop.deploy("web", { replicas: 1, container: { readinessProbe } }),
    ]);
    const address = await addressOf(shop);
    const signs: Record<string, string> = { 200: "+", 403: "-", 404: "?" };
    const kinds =
      "servers,serverauthorizations,authorizationpolicies,httproutes.policy.linkerd.io,httproutes.gateway.networking.k8s.io,meshtlsauthentications,networkauthentications";
    for (const [name, answers, objects, byDefault = "deny"] of policyCases(shop.name)) {
      await shop.kubectl("delete", kinds, "--all", "--wait=false");
      await shop.kubectl("annotate", "pods", "--selector=app=web", "--overwrite", `${defaultPolicy}=${byDefault}`);
      if (objects.length > 0) await shop.apply(...objects);
      const seen: string[] = [];
      // Twice, as the first may still be the answer to an earlier policy.
      const agrees = async () => {
        const statuses = await Promise.all(asking.map((ask) => ask(address, paths)));
        seen.unshift(statuses.map((some) => some.map((status) => signs[status] ?? status).join("")).join(" "));
        return seen[0] === answers && seen[1] === answers;
      };
      await until(name, agrees, 60_000).catch((cause: unknown) => {
        throw new Error(`${name}: Linkerd answers ${seen[0]}, not ${answers}`, { cause });
      });
    }
  });
});
