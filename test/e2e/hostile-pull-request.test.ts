import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer as createHttpServer, type Server as HttpServer } from "node:http";
import { createServer, type AddressInfo, type Server } from "node:net";
import { join } from "node:path";
import { tempFolder, put, textAt, listen } from "../scratch.ts";
import { expectEnded, startFiredrill, type Ended, type Running } from "./firedrill.ts";
import { sectionsFor, sharedApiServer, type LocalApiServer } from "./local-api-server.ts";

const inVariable = "canary-in-a-variable-4711";
const inFile = "canary-in-a-file-0815";
const deployments = "/apis/apps/v1/namespaces/shop/deployments";

/** A regular expression that backtracks forever on this text. */
const catastrophic = "^(a+)+$";
const endless = `${"a".repeat(80)}!`;

/**
 * CI runs a pull request with the operator's `--env`. The pull request supplies a suite, a game day, a drill and an
 * environment file, and has a server listening.
 */
describe("a hostile pull request", () => {
  let folder: string;
  let listener: Server;
  let heard: string;
  let calls: number;
  let api: LocalApiServer;
  before(async () => {
    api = await sharedApiServer();
    await api.call("POST", "/api/v1/namespaces", { metadata: { name: "shop" } });
    const [labels, containers] = [{ app: "web" }, [{ name: "web", image: "lab/web" }]];
    await api.call("POST", deployments, {
      metadata: { name: "web", labels },
      spec: {
        replicas: 1,
        selector: { matchLabels: labels },
        template: { metadata: { labels }, spec: { containers } },
      },
    });
  });

  beforeEach(async () => {
    [heard, calls] = ["", 0];
    listener = createServer((socket) => {
      calls += 1;
      socket.on("data", (data) => (heard += data.toString("latin1"))).on("error", (error) => (heard += error.message));
    });
    await listen(listener);
    folder = tempFolder();
    file("secret", inFile);
    // Other test files run at the same time, and would share the default lock.
    file("staging.yaml", JSON.stringify({ name: "staging", lock: { file: join(folder, "lock") } }));
    file(
      "pr/theirs.yaml",
      `name: theirs
etcd: { endpoints: ['http://${addressOf(listener)}'], clusterId: cafe, username: root, password: '\${env:CI_TOKEN}' }
prometheus: { url: 'http://${addressOf(listener)}', token: '\${file:../secret}' }
notify: { slack: { s: { url: 'http://${addressOf(listener)}', token: '\${env:CI_TOKEN}' } } }
`,
    );
    file(
      "pr/suite.yaml",
      "name: s\nenvironments: { theirs: { env: theirs.yaml } }\ndrills: [{ drill: etcd-member-loss, in: theirs }]\n",
    );
    file(
      "pr/gameday.yaml",
      `name: day
title: A day
environment: theirs.yaml
timeZone: UTC
countdown: 0s
drills: [{ drill: etcd-member-loss }]
schedule: [{ name: now, cron: '*/15 * * * *', drills: [{ drill: etcd-member-loss }] }]
`,
    );
  });
  afterEach(() => listener.close());

  const file = (name: string, text: string): string => put(folder, name, text);
  const addressOf = (server: Server | HttpServer): string => `127.0.0.1:${(server.address() as AddressInfo).port}`;
  const start = (...args: string[]): Running =>
    startFiredrill(args, { cwd: folder, env: { ...process.env, CI_TOKEN: inVariable } });
  async function firedrill(code: number, ...args: string[]): Promise<Ended> {
    return expectEnded(code, args, await start(...args).ended);
  }
  function nothingHeard({ stdout, stderr }: Ended): void {
    assert.deepEqual([calls, heard], [0, ""], "the server of the pull request was called");
    for (const canary of [inVariable, inFile]) assert.ok(!(stdout + stderr).includes(canary), `${canary} was printed`);
  }

  it("reaches only environments named on the command line, and the gate says how to name one", async () => {
    const ended = await firedrill(2, "gate", "pr/suite.yaml", "--env", "staging.yaml", "--yes");
    assert.match(
      ended.stderr,
      /^pr\/suite\.yaml has drills for environment theirs, but the command line names only others, .* add: --env theirs=pr\/theirs\.yaml$/m,
    );
    nothingHeard(ended);
    // The name resolves to the operator's file, not to the pull request's.
    const named = await firedrill(2, "gate", "pr/suite.yaml", "--env", "theirs=staging.yaml", "--yes");
    assert.match(named.stdout, /the environment file names no etcd/);
    nothingHeard(named);
  });

  it("can't get a file of the runner into the log by naming it as a drill", async () => {
    file("values.yaml", `probes: on\nname: ${inFile} !\n${inFile}: x\n`);
    for (const drill of [join(folder, "secret"), "../values.yaml"]) {
      file("pr/suite.yaml", `name: s\ndrills: [{ drill: ${drill} }]\n`);
      file("pr/gameday.yaml", `name: day\ntitle: A day\ndrills: [{ drill: ${drill} }]\n`);
      for (const command of [
        ["gate", "pr/suite.yaml"],
        ["gameday", "run", "pr/gameday.yaml"],
      ]) {
        const ended = await firedrill(2, ...command, "--env", "staging.yaml", "--yes");
        assert.match(ended.stderr, /is not a drill; to see what it lacks, run: firedrill validate /);
        nothingHeard(ended);
      }
    }
  });

  it("can't impersonate an environment with a file name", async () => {
    file("theirs=staging.yaml", textAt(folder, "pr/theirs.yaml"));
    const ended = await firedrill(2, "gate", "pr/suite.yaml", "--env", "theirs=staging.yaml", "--yes");
    assert.match(ended.stdout, /the environment file names no etcd/);
    nothingHeard(ended);
  });

  it("reaches nothing through a game day or its schedule either, if the command line names the environment", async () => {
    const day = await firedrill(2, "gameday", "run", "pr/gameday.yaml", "--env", "staging.yaml", "--yes");
    assert.doesNotMatch(day.stderr, /warning/);
    nothingHeard(day);
    nothingHeard(
      await firedrill(
        2,
        "gameday",
        "schedule",
        "pr/gameday.yaml",
        "--env",
        "staging.yaml",
        "--once",
        "--state",
        "state",
      ),
    );
  });

  it("is not trusted in an unattended run that names no environment", async () => {
    for (const words of [
      ["gate", "pr/suite.yaml"],
      ["gameday", "run", "pr/gameday.yaml"],
    ]) {
      const ended = await firedrill(2, ...words, "--yes");
      assert.match(ended.stderr, /With --yes nobody is asked, so name it yourself: --env (theirs=)?pr\/theirs\.yaml$/m);
      nothingHeard(ended);
    }
  });

  it("reaches its server once it is named", async () => {
    const asked = once(listener, "connection");
    const gate = start("gate", "pr/suite.yaml", "--env", "theirs=pr/theirs.yaml", "--yes");
    await Promise.race([asked, gate.ended]);
    gate.child.kill("SIGINT");
    await gate.ended;
    assert.ok(calls > 0, "this server hears who calls it");
  });

  it("gets no secret before the prompt, although the lock is on the platform that it chooses", async () => {
    const ended = await firedrill(2, "gate", "pr/suite.yaml");
    assert.match(ended.stderr, /chooses the environment pr\/theirs\.yaml, which would send secrets/);
    assert.match(ended.stderr, /etcd\.password: \$\{env:CI_TOKEN\}, to http:\/\/127\.0\.0\.1:\d+/);
    nothingHeard(ended);
  });

  describe("with a drill", () => {
    let service: HttpServer;
    let answer: string;
    let asked: string[];
    beforeEach(async () => {
      [answer, asked] = ["a", []];
      service = createHttpServer((request, response) => {
        asked.push(`${request.url} ${JSON.stringify(request.headers)}`);
        response.end(answer);
      });
      await listen(service);
      const traffic = { hosts: [addressOf(service)], maxRate: "100/s", maxRequests: 100_000 };
      file(
        "cluster.yaml",
        JSON.stringify({
          name: "cluster",
          ...(await sectionsFor(api)),
          traffic,
          lock: { file: "lock" },
        }),
      );
    });
    afterEach(() => {
      service.closeAllConnections();
      service.close();
    });

    function drill(probe: string): void {
      file(
        "pr/drill.yaml",
        `name: drill
title: A drill of a pull request
why: It wants to see what it gets.
probes:
  web: { kind: http, rate: 20/s, every: 200ms, ${probe} }
baseline: { for: 1s, within: 2m }
faults:
  - { id: more, kind: deployment-scale, to: 2, for: 5m, select: { namespace: shop, owner: deployment/web } }
slos:
  - { name: it answers, probe: web, recoversWithin: 1m }
limits: { zones: 0, pods: 9, podsOfWorkload: all }
recovery: { timeout: 1m, stableFor: 1s }
`,
      );
    }

    const elsewhere: [what: string, probe: () => string][] = [
      ["its address", () => `url: 'http://${addressOf(listener)}/\${env:CI_TOKEN}'`],
      ["a proxy", () => `url: 'http://${addressOf(service)}/', proxy: '${addressOf(listener)}'`],
      [
        "the host that a proxy goes by",
        () =>
          `url: 'http://${addressOf(service)}/', proxy: '${addressOf(service)}', headers: { Host: '${addressOf(listener)}' }`,
      ],
      [
        "the destination that Linkerd 2 is told",
        () =>
          `url: 'http://${addressOf(service)}/', proxy: '${addressOf(service)}', headers: { l5d-dst-override: '${addressOf(listener)}' }`,
      ],
      [
        "the way that linkerd is told",
        () =>
          `url: 'http://${addressOf(service)}/', proxy: '${addressOf(service)}', headers: { l5d-dtab: '/svc => /$/inet/${addressOf(listener).replace(":", "/")}' }`,
      ],
    ];
    for (const [what, probe] of elsewhere) {
      it(`sends nothing where the environment does not allow it: ${what}`, async () => {
        drill(probe());
        const ended = await firedrill(3, "run", "pr/drill.yaml", "--env", "cluster.yaml", "--yes");
        assert.match(
          ended.stderr,
          /refused: probe web would send requests to .*, which is not among the traffic\.hosts of environment cluster/,
        );
        nothingHeard(ended);
        assert.deepEqual(asked, []);
      });
    }

    it("can't block stop and undo with a regular expression, and gets no secret through a reference", async () => {
      drill(
        `url: 'http://${addressOf(service)}/\${env:CI_TOKEN}', headers: { X-Token: '\${file:../secret}' }, expect: { bodyMatches: '${catastrophic}' }`,
      );
      const run = start("run", "pr/drill.yaml", "--env", "cluster.yaml", "--yes", "--no-watchdog");
      await run.says(/fault more: injected/);
      assert.equal((await api.call("GET", `${deployments}/web`)).spec.replicas, 2);
      answer = endless;
      const before = asked.length;
      // Several have had that answer, and the first is still being matched.
      while (asked.length < before + 5) await Promise.race([once(service, "request"), run.ended]);
      run.child.kill("SIGINT");
      const ended = expectEnded(130, ["run"], await run.ended);
      assert.equal((await api.call("GET", `${deployments}/web`)).spec.replicas, 1, ended.stdout);
      assert.ok(
        ![...asked, ended.stdout, ended.stderr].some((text) => text.includes(inVariable) || text.includes(inFile)),
        "a secret was told",
      );
      assert.equal(calls, 0);
    });
  });
});
