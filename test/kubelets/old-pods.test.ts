// Rollouts of Debian's nginx, whose old pods stop long after the new ones are ready.
import assert from "node:assert/strict";
import { join } from "node:path";
import { findProgram } from "../../lab/programs.ts";
import { expectEnded, RunsFolder } from "../e2e/firedrill.ts";
import { retryAfterStall } from "../e2e/retry.ts";
import { witnessed, type Witness } from "../witness/witnessed.ts";
import { verdictText } from "../verdict-text.ts";
import { addImages, createNamespace, newUser, useCluster, type Namespace, type Seen } from "./cluster/index.ts";

const image = "docker.io/test/nginx:1";
/** Much longer than the rollout and its `stableFor`. */
const preStopSeconds = 25;
/** A response takes about a second, so some are always under way. */
const slowPage = `limit_rate 1k; return 200 "${"x".repeat(1_500)}";`;

function nginx(location: string, { upstream = "", exec = true } = {}) {
  const config = `daemon off; user root; pid /tmp/nginx.pid; error_log stderr; events {}
    http { access_log off; ${upstream}
      server { listen 8080; location /healthz { return 200; } location / { ${location} } } }`;
  const start = `mkdir -p /var/lib/nginx; echo "$0" >/tmp/nginx.conf
    ${exec ? "exec" : ""} nginx -e stderr -c /tmp/nginx.conf; exit`;
  return { image, command: ["sh", "-c", start, config] };
}

describe("a rollout whose old pods stop late", () => {
  useCluster();
  before(() => addImages({ name: image, programs: [findProgram("nginx")!], shell: true }));
  let shop: Namespace;
  beforeEach(async () => {
    shop = await createNamespace("old-pods", { labels: { drills: "allowed" } });
  });

  /** @param then what the hook does after its sleep */
  function deployWeb(then: string): Promise<void> {
    const preStop = { exec: { command: ["sh", "-c", `sleep ${preStopSeconds}; ${then}`] } };
    return shop.deploy("web", {
      container: { ...nginx(slowPage), lifecycle: { preStop } },
      pod: { terminationGracePeriodSeconds: 60 },
    });
  }

  /** A proxy that keeps its connections, and so goes on using an old pod until that stops. */
  async function deployFront(): Promise<void> {
    const web = await shop.kubectl("get", "service", "web", "--output=jsonpath={.spec.clusterIP}");
    const location = 'proxy_pass http://web; proxy_http_version 1.1; proxy_set_header Connection "";';
    await shop.deploy("front", {
      replicas: 1,
      container: nginx(location, { upstream: `upstream web { server ${web}; keepalive 64; }` }),
    });
  }

  const listPods = async (): Promise<string[]> =>
    (await shop.kubectl("get", "pods", "--selector=app=web", "--output=jsonpath={.items[*].metadata.name}")).split(" ");

  /** kubectl, and a client of the Service. */
  async function startWitness(service: string): Promise<Witness<Seen & { oldPods: string[] }>> {
    const client = await shop.client(service, { perSecond: 5, timeoutMs: 10_000 });
    const oldPods = await listPods();
    const listedAfterRun = new Set<string>();
    return {
      async unsettled() {
        const listed = (await listPods()).filter((name) => oldPods.includes(name));
        for (const name of listed) listedAfterRun.add(name);
        return listed;
      },
      stop: async () => ({ ...(await client.stop()), oldPods }),
      contradictions: ({ verdict }, { failed, outcomes }) => [
        ...[...listedAfterRun].map((name) => `kubectl still listed ${name} after the run`),
        ...(verdict.value === "held" && failed > 0 ? [`the client got ${JSON.stringify(outcomes)}`] : []),
      ],
    };
  }

  async function rollOut(service: string, exitCode: number) {
    const user = newUser({ kubeconfig: await shop.admin(), place: "inside" });
    await user.expectExit(0, "init", "--namespace", shop.name);
    const runs = new RunsFolder(join(user.folder, "runs"));
    const settings = {
      namespace: shop.name,
      workload: "deployment/web",
      service,
      path: "/",
      rate: "10/s",
      timeout: "5s",
    };
    const args = [
      "run",
      "survey-rollout",
      "--yes",
      ...Object.entries(settings).map((pair) => `--set=${pair.join("=")}`),
    ];
    const { ended, seen } = await retryAfterStall(runs.path, async () =>
      witnessed(await startWitness(service), runs, () => user.firedrill(...args)),
    );
    expectEnded(exitCode, args, ended);
    return { seen, told: verdictText(runs.report().verdict) };
  }

  it("is held once they are gone, if they finish their requests", async () => {
    // SIGQUIT is nginx's graceful stop. The hook ends with the container.
    await deployWeb("kill -QUIT 1; sleep 30");
    await deployFront();
    const { told } = await rollOut("front", 0);
    assert.doesNotMatch(told, /grace period/);
  });

  it("is broken if they drop requests when they finally stop", async () => {
    await deployWeb("true");
    await deployFront();
    const { seen } = await rollOut("front", 1);
    assert.ok(seen.failed > 0, JSON.stringify(seen.outcomes));
  });

  it("reports those that are killed at the end of their grace period", async () => {
    // A shell as PID 1 doesn't pass SIGTERM on.
    await shop.deploy("web", {
      container: nginx(slowPage, { exec: false }),
      pod: { terminationGracePeriodSeconds: preStopSeconds },
    });
    const { told } = await rollOut("web", 0);
    assert.match(told, /Impact: 2 pods did not shut down within the grace period, and were killed/);
  });
});
