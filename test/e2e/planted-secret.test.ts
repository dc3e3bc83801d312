import assert from "node:assert/strict";
import { globSync, readdirSync, rmSync, statSync } from "node:fs";
import { join } from "node:path";
import { commands, renamed } from "../../cli/commands.ts";
import { maskSecrets, recordedDrill, type Environment } from "../../runner/environment/index.ts";
import { loadKinds } from "../../runner/kinds/index.ts";
import type { Scenario } from "../../scenarios/schema.ts";
import { put, textAt } from "../scratch.ts";
import { expectEnded } from "./firedrill.ts";
import { plantedPlatform, privatePlaces, secret } from "./planted-platform.ts";

/** The commands that store and send nothing of a drill or an environment file. */
const silent: Readonly<Record<string, string>> = {
  list: "prints the catalogue",
  explain: "prints the catalogue and the schemas",
  completion: "prints a script",
  lab: "takes no drill and no environment file",
  init: "takes no drill, and writes the environment file itself",
  trust: "shows the user their own file to agree to, and keeps a hash",
  check: "reads a history of operations, and no file with values",
  watchdog: "is started by each run here",
};

describe("a secret in every value", function () {
  this.timeout("10m");

  it("is not in the record of a drill or an environment, at any key of their schemas", async () => {
    const kinds = await loadKinds();
    const records = {
      drill: (file: unknown) => recordedDrill({ parameters: {}, ...(file as object) } as Scenario, kinds),
      environment: (file: unknown) => maskSecrets(file as Environment),
    };
    for (const [schema, recordOf] of Object.entries(records)) {
      // The loader puts these values into their places, which the next test follows.
      const places = (await privatePlaces(schema)).filter(({ key }) => !/^\.(?:parameters|inLab)\./.test(key));
      assert.ok(places.length > 30, `${places.length} places`);
      const leaks = places.filter(({ file }) => JSON.stringify(recordOf(file(secret))).includes(secret));
      assert.deepEqual(
        leaks.map(({ key, kind = "" }) => `${String(kind)}${key}`),
        [],
      );
    }
  });

  it("is used, and is in nothing that any command stores, sends or prints", async () => {
    const on = await plantedPlatform();
    const expect = async (code: number, ...args: string[]) => expectEnded(code, args, await on.firedrill(args));
    const [env, cluster] = [
      ["--env", "env.json"],
      ["--env", "cluster.json"],
    ] as const;
    const drill = ["pay.json", "--set", on.login, ...env];
    const runs = (): string[] =>
      readdirSync(join(on.cwd, "runs"))
        .filter((name) => name.includes("-pay-"))
        .sort();

    const onCluster = async (): Promise<void> => {
      const survey = [
        "survey",
        ...cluster,
        "--only",
        "pod-killed",
        "--set",
        `web.headers=x-team: ${secret}`,
        "--set",
        `web.path=/cart?page=${secret}`,
      ];
      await expect(0, ...survey, "--save", "saved.yaml");
      await expect(0, ...survey, "--plan", "--json");
      const gate = ["gate", "saved.yaml", ...cluster, "--plan"];
      assert.match(
        (await expect(2, ...gate)).stderr,
        /needs a value for path; set the variable FIREDRILL_SET_WEB_PATH/,
      );
      const values = {
        FIREDRILL_SET_WEB_PATH: `/cart?page=${secret}`,
        FIREDRILL_SET_WEB_HTTP_HEADERS: `x-team: ${secret}`,
      };
      expectEnded(0, gate, await on.firedrill(gate, values));
      await expect(0, "forecast", ...cluster, "--save", "snapshot.json", "--html", "forecast.html", "--json");
      await expect(0, "import", "experiment.json", "--to", "imported");
      await expect(0, "validate", "pay.json", "env.json", "suite.json", "day.json", ...env);
      await expect(0, "permissions", "pay.json", ...env);
      await expect(0, "doctor", "pay.json", ...env);
      await expect(
        0,
        "gameday",
        "schedule",
        "day.json",
        ...env,
        "--emit",
        "kubernetes",
        "--image",
        "firedrill",
        "--to",
        "cron",
      );
    };
    const onService = async (): Promise<void> => {
      const { hash } = JSON.parse((await expect(0, "plan", ...drill, "--json")).stdout) as { hash: string };
      await expect(0, "approve", hash, ...drill, "--yes");
      await expect(0, "run", ...drill, "--set", "entry-urls=pay", "--yes", "--json");
      await expect(0, "gate", "suite.json", ...env, "--yes", "--json", "--junit", "junit.xml");
      await expect(
        0,
        "baseline",
        "update",
        "--baseline",
        "baseline.json",
        "--accept-regression",
        "one run is enough here",
      );
      await expect(0, "gameday", "run", "day.json", ...env, "--yes");
      await expect(0, "gameday", "schedule", "day.json", ...env, "--once", "--state", "slots");
      await on.firedrill(["margin", ...drill, "--vary", "rate=10/s..20/s", "--runs", "2", "--yes", "--json"]);
      const probe = `http ${on.url} method=POST body=${secret} expect.body=${secret}`;
      // The command's own output passes through to the user, so it goes to a file that isn't firedrill's.
      const printing = put(on.home, "deploy.sh", 'exec > /dev/null; echo "$@"');
      await expect(0, "during", ...env, "--probe", probe, "--", "sh", printing, secret);
    };
    await Promise.all([onCluster(), onService()]);

    // While an undo fails, the lock has its record, and the private copy its real arguments.
    const stuck = put(on.home, "stuck", "");
    await expect(6, "run", ...drill, "--yes", "--undo-timeout", "2s", "--no-watchdog");
    const left = await expect(6, "recover", ...env);
    assert.match(
      left.stdout + left.stderr,
      /sh start\.sh '\*\*\*' --as '\*\*\*' .*commands\.down\.undo in \S+env\.json/,
    );
    await expect(6, "status", ...env, "--json");
    const mayHaveIt = /\/state\/firedrill\/runs\/(?![^/]+\/journal)|\/cron\/config\.yaml$|\/locked$/;
    assert.deepEqual(on.leaks(mayHaveIt), []);
    rmSync(stuck);
    await expect(0, "recover", ...env);
    assert.ok(!on.isDown());

    const first = join("runs", runs()[0]!);
    await Promise.all([
      expect(0, "report", first, "--format", "csv", "--out", "series.csv"),
      expect(0, "history", ...env, "--html"),
      expect(0, "verify", first, "--json"),
      expect(0, "watch", first, "--json"),
      on.firedrill(["evidence", "--out", "evidence"]),
      expect(0, "stop", ...env, "--hold", "an incident"),
    ]);
    assert.deepEqual(on.leaks(/\/cron\/config\.yaml$/), []);
    assert.deepEqual(
      commands
        .map(({ name }) => name)
        .filter((name) => !on.ran().includes(name) && !(name in silent) && !(name in renamed)),
      [],
      "run each command here, or list it as one that stores and sends nothing",
    );

    // The exported schedule has to run the user's own files, so they are in a Secret that stays out of git.
    assert.match(textAt(on.cwd, "cron/config.yaml"), /^kind: Secret$/m);
    assert.equal(statSync(join(on.cwd, "cron/config.yaml")).mode & 0o077, 0);
    assert.equal(textAt(on.cwd, "cron/.gitignore"), "/config.yaml\n");

    assert.ok(on.sent.includes(`/pay?page=${secret} ${on.login.slice("login=".length)}`));
    for (const path of ["/webhook", "/slack", "/api/annotations", "/v1/traces"])
      assert.ok(
        on.notified.some((one) => one.path.startsWith(path)),
        `nothing was sent to ${path}`,
      );
    for (const pattern of [
      "evidence/evidence.json",
      "runs/*/margin.json",
      "runs/*/*.yaml",
      "slots/*",
      "imported/*.yaml",
    ])
      assert.notDeepEqual(globSync(pattern, { cwd: on.cwd }), [], pattern);
    const report = textAt(on.cwd, join(first, "report.json"));
    for (const kept of [
      "/pay?page=***",
      "503",
      "no healthy upstream",
      "exit code 3",
      "lock timeout in",
      "start.sh",
      "--as",
      "orders",
      "exclusive",
    ])
      assert.ok(report.includes(kept), `the report lacks ${kept}`);
  });
});
