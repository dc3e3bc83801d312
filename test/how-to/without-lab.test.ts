import assert from "node:assert/strict";
import { globSync } from "node:fs";
import { createServer } from "node:net";
import { createAuthority } from "../e2e/certificates.ts";
import { followPage } from "../e2e/follow-page.ts";
import { startSmallService, type SmallService } from "../e2e/small-service.ts";
import { startSeaweed, writer } from "../e2e/store-servers.ts";
import { startServer } from "../runner/platform/http/server.ts";
import { recorded } from "../runner/forecast/terraform/plans.ts";
import { afterTest, listen, put, tempFolder, textAt } from "../scratch.ts";
import { saved, typed, withoutBlocks } from "./adapt.ts";

async function smallService(): Promise<SmallService> {
  const service = await startSmallService();
  afterTest(() => service.close());
  return service;
}

/** Starts a drill in the background, and waits for its fault. The process id is then in `$!`. */
const drillIsRunning = (service: SmallService): string[] => [
  `firedrill run ${service.folder}/long.json --env staging.yaml --yes >run.log 2>&1 &`,
  "until grep -q injected run.log; do kill -0 $! || break; sleep 0.1; done; cat run.log; test -e down",
];

/** The small service's environment as lines of YAML, without its name. */
const keysOf = ({ folder }: SmallService): string =>
  Object.entries(JSON.parse(textAt(folder, "env.json")) as object)
    .filter(([key]) => key !== "name")
    .map(([key, value]) => `${key}: ${JSON.stringify(value)}\n`)
    .join("");

describe("the how-tos that need no lab", function () {
  this.timeout("3m");

  it("credentials: plan logs in, and sends the token to the service", async () => {
    const authority = await createAuthority();
    const server = await startServer(
      ({ url, headers }, response) => {
        if (url !== "/oauth/token") return void response.writeHead(headers.authorization ? 200 : 401).end();
        response.setHeader("content-type", "application/json");
        response.end(JSON.stringify({ access_token: "a-made-up-token", token_type: "Bearer", expires_in: 600 }));
      },
      await authority.issue("CN=api", ["127.0.0.1"]),
    );
    afterTest(() => server.close());
    const drill = {
      name: "my-drill",
      title: "Watch the API",
      why: "It is behind a login.",
      probes: { api: { kind: "http", url: `${server.url}/health` } },
      baseline: { for: "1s" },
      faults: [],
      observe: "1s",
      slos: [{ name: "it answers", probe: "api", always: true }],
      recovery: { timeout: "1m", stableFor: "1s" },
    };
    await followPage("docs/how-to/credentials.md", {
      files: ["staging.yaml"],
      before: saved("my-drill.yaml", JSON.stringify(drill)),
      variables: { CLIENT_SECRET: "a-made-up-secret", NODE_EXTRA_CA_CERTS: put(tempFolder(), "ca.pem", authority.ca) },
      replace: {
        "api.staging.example.com:": `127.0.0.1:${server.port}:`,
        "api.staging.example.com": "127.0.0.1",
        "https://login.example.com": server.url,
      },
    });
    assert.match(server.requests[0]!.body, /scope=payments\.read/);
    assert.equal(server.requests.at(-1)!.headers.authorization, "Bearer a-made-up-token");
  });

  it("plugins: the probe is greeted by a mail server", async () => {
    let greetings = 0;
    const mail = createServer((socket) => (greetings++, socket.on("error", () => socket.destroy()).end("220 hi\r\n")));
    afterTest(() => mail.close());
    await followPage("docs/how-to/plugins.md", {
      files: ["environments/smtp.ts", "environments/staging.yaml"],
      replace: { "localhost:25": `127.0.0.1:${await listen(mail)}`, "--for 10s": "--for 2s" },
    });
    assert.ok(greetings > 1);
  });

  it("slack: the channel gets one message before the fault, and another with the verdict", async () => {
    const service = await smallService();
    await followPage("docs/how-to/slack.md", {
      files: ["staging.yaml"],
      replace: {
        "notify:": `name: staging\n${keysOf(service)}notify:`,
        "https://hooks.slack.com/": service.url,
        // The page says that any drill will do, and a lab can't reach a server of the test.
        "pod-kill --set workload=web": `${service.folder}/short.json --yes`,
      },
    });
    const hook = "/services/T0000/B0000/XXXX";
    assert.deepEqual(
      service.posted.map(({ path }) => path),
      [hook, hook],
    );
    assert.match(service.posted[1]!.body, /held/i);
  });

  it("teams: a hold in the bucket ends the running drill", async () => {
    const service = await smallService();
    const store = {
      url: "s3://team/firedrill",
      region: "eu-west-1",
      endpoint: await startSeaweed(),
      credentials: writer,
    };
    const home = await followPage("docs/how-to/teams.md", {
      files: ["staging.yaml"],
      before: typed(...drillIsRunning(service)),
      replace: {
        "s3://acme-drills/firedrill": `${JSON.stringify(store)}\n${keysOf(service)}`,
        "pod-kill": `${service.folder}/long.json`,
      },
    });
    // The command sets the hold and then asks the run to stop, and the run may notice either first.
    assert.match(textAt(home, "run.log"), /The run was interrupted: (firedrill stop|the environment was put on hold)/);
    assert.deepEqual(globSync("down", { cwd: home }), []);
  });

  it("changes: a plan that OpenTofu wrote moves etcd into one zone", async () => {
    const plan = recorded("plan") as { resource_changes: { address: string }[] };
    const resource_changes = plan.resource_changes.filter(({ address }) => address.includes(".etcd"));
    const folder = tempFolder();
    const snapshot = put(folder, "snapshot.json", JSON.stringify(recorded("snapshot")));
    await followPage("docs/how-to/changes.md", {
      onlyWithOutput: true,
      replace: {
        "tofu show -json plan.out": `cat ${put(folder, "plan.json", JSON.stringify({ ...plan, resource_changes }))}`,
        "--change -": `--from ${snapshot} --change -`,
        // That block runs in the lab.
        ...withoutBlocks("firedrill forecast --kubeconfig"),
      },
    });
  });

  it("recover: the fault of a killed run is undone", async () => {
    const service = await smallService();
    service.environment({
      machines: [{ name: "web", address: "127.0.0.1" }],
      healthChecks: { web: { among: { names: ["web"] }, url: service.url.replace("127.0.0.1", "{address}") } },
    });
    const home = await followPage("docs/how-to/recover.md", {
      before:
        saved("staging.yaml", `name: staging\n${keysOf(service)}`) +
        typed(...drillIsRunning(service), 'kill -KILL $(pgrep -f "watchdog.* $PWD/") $!; wait $!; test -e down'),
    });
    assert.deepEqual(globSync("down", { cwd: home }), []);
  });

  it("baseline: it is recorded, merged and compared with", async () => {
    const service = await smallService();
    const commands = keysOf(service).replaceAll('"down"]', `"${service.folder}/down"]`);
    const git = "git -c user.name=t -c user.email=t@example.com";
    const home = await followPage("docs/how-to/baseline.md", {
      before:
        saved("environments/staging.yaml", `name: staging\n${commands}`) +
        saved("gates/etcd.yaml", "name: etcd\ndrills: [{ drill: ./short.json }]") +
        typed(`cp ${service.folder}/short.json gates`),
      replace: {
        "--repeat 20": "--repeat 6",
        "--repeat 10": "--repeat 5",
        "# writes gates/etcd.baseline.json": `\ngit init -qb main && git add gates && ${git} commit -qm baseline`,
      },
    });
    assert.match(textAt(home, "gates/etcd.baseline.json"), /it is back/);
  });

  it("during: a plain web service is measured during a deployment, and without a command", async () => {
    const service = await smallService();
    const home = await followPage("docs/how-to/during.md", {
      before: typed(`echo 'cd ${service.folder}; touch down; sleep 1; rm down' >deploy.sh; chmod +x deploy.sh`),
      replace: {
        // That block runs in the lab.
        ...withoutBlocks("firedrill during -- terraform"),
        "https://shop.example.com/": service.url,
        "--for 2h": "--for 2s",
      },
    });
    const [deployment, wait] = globSync("runs/*/report.md", { cwd: home }).sort();
    assert.match(textAt(home, deployment!), /failed for/);
    assert.doesNotMatch(textAt(home, wait!), /failed for/);
  });
});
