import assert from "node:assert/strict";
import { existsSync, globSync } from "node:fs";
import { dirname, join } from "node:path";
import { parse } from "yaml";
import { makeProgram } from "../../cli/program.ts";
import { sabotageCommands } from "../../cli/reference/sabotage-commands.ts";
import { sabotages } from "../../lab/sabotage.ts";
import { environmentSchema } from "../../runner/environment/environment.ts";
import { parseEnvironment } from "../../runner/environment/environment-file.ts";
import { createMask, exitCodes, mostSevere } from "../../runner/core/index.ts";
import type { Notice } from "../../runner/notifying/notice.ts";
import { webhookMessage } from "../../runner/notifying/webhook.ts";
import { forecastRights } from "../../runner/forecast/index.ts";
import { loadKinds } from "../../runner/kinds/kinds.ts";
import { findDrill } from "../../scenarios/find.ts";
import { gamedaySchema, loadGameday } from "../../scenarios/gameday.ts";
import { loadSuite, suiteDrillSchema, suiteSchema } from "../../scenarios/suite.ts";
import { loadScenario } from "../../scenarios/load.ts";
import { faultBase, limitsSchema, probeBase } from "../../scenarios/schema.ts";
import { sloForms } from "../../scenarios/slo-forms.ts";
import { selectSchema } from "../../scenarios/select.ts";
import { coreDrills } from "../e2e/core-drills.ts";
import { root, textAt } from "../scratch.ts";
import { rigReadmes } from "./guide-examples.ts";

const shipped = [
  "README.md",
  "CONTRIBUTING.md",
  "DESIGN.md",
  "SECURITY.md",
  "CHANGELOG.md",
  ...globSync("{docs,examples}/**/*.md", { cwd: root }).sort(),
];
const documents = [...shipped, ...rigReadmes];
const read = (path: string): string => textAt(root, path);
/** Fails with the names for which it doesn't hold. */
const assertEach = (names: readonly string[], holds: (name: string) => boolean, where?: string): void =>
  assert.deepEqual(
    names.filter((name) => !holds(name)),
    [],
    where,
  );
const blocks = (path: string, language: string): string[] =>
  [...read(path).matchAll(new RegExp(`^\`\`\`${language}\\n(.*?)^\`\`\``, "gms"))].map((match) => match[1]!);

/** Links to other files of this project, with their anchors. */
const linksOf = (document: string): { path: string; heading: string | undefined }[] =>
  [...read(document).matchAll(/\]\((?!https?:)([^)#\s]*)(?:#([^)\s]+))?\)/g)].map(([, to = "", heading]) => ({
    path: to === "" ? document : join(dirname(document), to),
    heading,
  }));
/** A page's heading anchors. */
const headingsOf = (document: string): string[] =>
  [
    ...read(document)
      .replaceAll(/^```.*?^```/gms, "")
      .matchAll(/^#+ (.+)$/gm),
  ].map(([, title = ""]) =>
    title
      .toLowerCase()
      .replaceAll(/[^\p{L}\p{N} _-]/gu, "")
      .replaceAll(" ", "-"),
  );

describe("the documents", () => {
  const manifest = JSON.parse(read("package.json")) as {
    files: readonly string[];
    scripts: Record<string, string>;
    devDependencies: Record<string, string>;
  };

  for (const document of documents) {
    it(`${document} has no broken links`, () => {
      const broken = linksOf(document).filter(
        ({ path, heading }) =>
          !existsSync(join(root, path)) || (heading !== undefined && !headingsOf(path).includes(heading)),
      );
      assert.deepEqual(broken, []);
    });

    it(`${document} names only npm scripts that exist`, () => {
      const named = [...read(document).matchAll(/npm (?:run (?:-s )?)?(start|test|(?<=run (?:-s )?)[a-z][\w:]*)/g)].map(
        (match) => match[1]!,
      );
      assertEach(named, (name) => name in manifest.scripts);
    });

    it(`${document} shows only commands and options that the command line has`, () => {
      const program = makeProgram(() => {});
      const shown = blocks(document, "sh").flatMap((block) =>
        [...block.matchAll(/^firedrill (.+?)(?: +# .*)?$/gm)].map((match) => match[1]!.split(" -- ")[0]!.split(" ")),
      );
      for (const words of shown) {
        const names = words.slice(0, ["lab", "gameday", "baseline"].includes(words[0]!) ? 2 : 1);
        const command = names.reduce<typeof program | undefined>(
          (within, name) => within?.commands.find((one) => one.name() === name),
          program,
        );
        assert.ok(command, `firedrill ${names.join(" ")} is a command`);
        const known = command.options.map((option) => option.long);
        for (const option of words.filter((word) => word.startsWith("--")))
          assert.ok(known.includes(option), `${names.join(" ")} ${option}`);
      }
    });
  }

  for (const document of shipped) {
    it(`${document} is in the package with all that it links to`, () => {
      const packed = [...manifest.files, "README.md", "LICENSE"];
      const missing = [document, ...linksOf(document).map(({ path }) => path)].filter(
        (path) => !packed.some((one) => path === one || path.startsWith(`${one}/`)),
      );
      assert.deepEqual(missing, []);
    });
  }

  for (const [index, pattern] of Object.entries({
    "docs/README.md": "docs/!(contributing|design)/*.md",
    "CONTRIBUTING.md": "docs/contributing/*.md",
    "docs/design/README.md": "docs/design/!(README).md",
  })) {
    it(`${index} has a link to each of its pages`, () => {
      const pages = globSync(pattern, { cwd: root });
      const linked = linksOf(index).map(({ path }) => path);
      assert.ok(pages.length > 0);
      assertEach(pages, (page) => linked.includes(page));
    });
  }

  it("docs/contributing/tests.md names the README of each test rig", () => {
    const text = read("docs/contributing/tests.md");
    assertEach(rigReadmes, (path) => text.includes(`\`${path}\``));
  });

  it("the how-tos show files that load", async () => {
    const first = (page: string): string => blocks(`docs/how-to/${page}.md`, "yaml")[0]!;
    assert.equal(loadSuite(first("gate"), "shop.yaml").name, "shop");
    assert.equal(loadGameday(first("gameday"), "gameday.yaml").drills!.length, 2);
    const variables = { LEDGER_PASSWORD: "a-made-up-password", CLIENT_SECRET: "a-made-up-secret" };
    for (const page of ["failover", "credentials", "teams"]) {
      const { name } = await parseEnvironment(first(page), "staging.yaml", { variables, mask: createMask() });
      assert.equal(name, "staging");
    }
  });

  it("the README shows how a drill is run", () => {
    assert.match(blocks("README.md", "sh")[0]!, /^npm start .*\nnpm test /);
    assert.match(blocks("README.md", "sh")[1]!, /^npm install --global .*\nfiredrill run /m);
  });

  it("the README's table has the five drills, each with the sabotage that explain shows", async () => {
    const rows = [...read("README.md").matchAll(/^\|.*`firedrill run (\S+)` \|.*`(\S+)` \|$/gm)];
    const expected = coreDrills.map(async ({ drill }) => {
      const [, sabotage] = sabotageCommands(await findDrill(drill), drill, await loadKinds());
      return [drill, sabotage?.[2]];
    });
    assert.deepEqual(
      rows.map(([, drill, sabotage]) => [drill, sabotage]),
      await Promise.all(expected),
    );
  });

  it("docs/design/safety-tests.md names at least one existing test for each promise of docs/background/safety.md", () => {
    const promises = read("docs/design/safety-tests.md")
      .split("\n")
      .filter((line) => line.startsWith("| ") && !line.startsWith("| promise"));
    const tests = promises.map((line) => [...line.matchAll(/`(test\/[^`]+)`/g)].map((match) => match[1]!));
    assert.ok(promises.length > 30);
    const [, made = ""] = read("docs/background/safety.md").split(/^## Promises$|^### Not promised$/m);
    assert.deepEqual(
      promises.map((line) => line.split("|")[1]!.trim()),
      made.replaceAll(/\[([^\]]+)\]\([^)]+\)/g, "$1").match(/(?<=^- ).*/gm),
    );
    assert.deepEqual(
      promises.filter((_, index) => tests[index]!.length === 0),
      [],
    );
    assertEach(tests.flat(), (path) => existsSync(join(root, path)));
  });

  for (const document of ["README.md", "docs/how-to/write-a-drill.md", "docs/how-to/failover.md"]) {
    it(`${document} shows a drill that loads`, async () => {
      const drills = blocks(document, "yaml").filter(
        (block) => block.startsWith("name: ") && block.includes("faults:"),
      );
      assert.equal(drills.length, 1);
      const scenario = loadScenario(drills[0]!, { file: document, vocabulary: await loadKinds() });
      assert.ok(scenario.slos.length > 0);
    });
  }

  it("docs/reference/gate.md shows a suite that loads, and describes every key", () => {
    const [, suite] = blocks("docs/reference/gate.md", "yaml");
    assert.equal(loadSuite(suite!, "docs/reference/gate.md").name, "before-infrastructure");
    const keys = [...Object.keys(suiteDrillSchema.shape), ...Object.keys(suiteSchema.shape)].filter(
      (key) => !["title", "baseline", "whole"].includes(key),
    );
    assertEach(keys, (key) => new RegExp(`^ *(?:- )?${key}:`, "m").test(suite!));
  });

  it("docs/reference/exit-codes.md lists all exit codes, the worst first", () => {
    const [common = ""] = read("docs/reference/exit-codes.md").split("\n## ");
    const listed = [...common.matchAll(/^\| (\d+) \|/gm)].map((match) => Number(match[1]));
    assert.deepEqual(
      listed.toSorted((a, b) => a - b),
      Object.values(exitCodes),
    );
    for (const [index, code] of listed.entries()) assert.equal(mostSevere(listed.slice(index)), code);
  });

  it("the manual names every fault, every probe, their common keys, and the rights of a forecast", async () => {
    const { faults, probes } = await loadKinds();
    const keysOf = (...schemas: { shape: object }[]): string[] =>
      schemas.flatMap(({ shape }) => Object.keys(shape)).filter((key) => !["kind", "select"].includes(key));
    const pages = {
      "docs/reference/fault-behaviour.md": [...Object.keys(faults), ...keysOf(faultBase)],
      "docs/reference/probe-behaviour.md": [...Object.keys(probes), ...keysOf(probeBase)],
      "docs/reference/drill-files.md": keysOf(selectSchema, limitsSchema),
      "docs/reference/forecast.md": forecastRights.iam,
    };
    for (const [page, names] of Object.entries(pages))
      assertEach(names, (name) => read(page).includes(`\`${name}`), page);
  });

  it("docs/reference/drill-files.md describes every form of SLO", () => {
    const text = read("docs/reference/drill-files.md");
    assertEach(sloForms, (form) => text.includes(`\`${form}`));
  });

  it("docs/reference/fault-behaviour.md and docs/reference/probe-behaviour.md have examples that load", async () => {
    const vocabulary = await loadKinds();
    const frame = {
      name: "example",
      title: "An example",
      why: "It is in the documents.",
      baseline: { for: "1s" },
      recovery: { timeout: "1m", stableFor: "1s" },
      probes: { writes: { kind: "etcd-write" } },
      faults: [{ id: "kill", kind: "etcd-member-kill" }],
      slos: [{ name: "writes go on", probe: "writes", always: true }],
    };
    for (const document of ["docs/reference/fault-behaviour.md", "docs/reference/probe-behaviour.md"]) {
      for (const block of blocks(document, "yaml")) {
        const example = parse(block) as Partial<typeof frame>;
        const probes = { ...frame.probes, ...example.probes };
        loadScenario(JSON.stringify({ ...frame, ...example, probes }), { file: document, vocabulary });
      }
    }
  });

  it("docs/reference/lab.md describes every sabotage", () => {
    const text = read("docs/reference/lab.md");
    assertEach(Object.keys(sabotages), (name) => text.includes(`\`${name}`));
  });

  it("docs/how-to/gameday.yaml has every key of a game day, and names drills and parameters that exist", async () => {
    const example = parse(read("docs/how-to/gameday.yaml")) as object;
    assertEach(Object.keys(gamedaySchema.shape), (key) => key in example);
    for (const { drill, set = {} } of loadGameday(read("docs/how-to/gameday.yaml"), "docs/how-to/gameday.yaml")
      .drills!) {
      if (drill === undefined) continue;
      const values = Object.fromEntries(Object.entries(set).map(([name, value]) => [name, String(value)]));
      loadScenario((await findDrill(drill)).text, { file: drill, set: values, vocabulary: await loadKinds() });
    }
  });

  it("docs/reference/environments.md shows an environment file that is accepted", () => {
    const [environment] = blocks("docs/reference/environments.md", "yaml");
    assert.equal(environmentSchema.parse(parse(environment!)).name, "staging");
  });

  it("docs/how-to/gameday.md shows a schedule that is accepted", () => {
    const [, gameday] = blocks("docs/how-to/gameday.md", "yaml");
    const { schedule } = loadGameday(gameday!, "docs/how-to/gameday.md");
    assert.equal(schedule!.length, 2);
  });

  it("docs/reference/environments.md shows a target policy that is accepted", () => {
    const policy = blocks("docs/reference/environments.md", "yaml").find((block) =>
      block.startsWith("# environments/production.yaml"),
    );
    assert.equal(environmentSchema.parse(parse(policy!)).name, "production");
  });

  it("docs/reference/notifications.md shows valid settings, and a signature check that works", async () => {
    const [settings] = blocks("docs/reference/notifications.md", "yaml");
    const variables = { ON_CALL_SECRET: "a-secret-of-those-on-call", SLACK_GAME_DAYS: "T0000/B0000/XXXX" };
    const { notify } = await parseEnvironment(`name: staging\n${settings}`, "staging.yaml", {
      variables,
      mask: createMask(),
    });
    assert.deepEqual(notify?.slack["game-days"]?.on, ["abort", "verdict", "broken"]);
    const [code] = blocks("docs/reference/notifications.md", "js")[0]!.split(/^createServer/m);
    const { isFromFiredrill } = (await import(
      `data:text/javascript,${encodeURIComponent(`${code}export { isFromFiredrill };`)}`
    )) as {
      isFromFiredrill(headers: object, body: Buffer, secret: string, nowSeconds?: number): boolean;
    };
    const notice = JSON.parse(blocks("docs/reference/notifications.md", "json")[0]!) as Notice;
    const { headers, body } = webhookMessage(notice, variables.ON_CALL_SECRET, 1_000_000);
    const verify = (text: string, secret: string, nowSeconds: number): boolean =>
      isFromFiredrill(headers, Buffer.from(text), secret, nowSeconds);
    assert.equal(verify(body, variables.ON_CALL_SECRET, 1_010), true);
    assert.equal(verify(`${body} `, variables.ON_CALL_SECRET, 1_010), false);
    assert.equal(verify(body, "another-secret-altogether", 1_010), false);
    assert.equal(verify(body, variables.ON_CALL_SECRET, 2_000), false);
  });

  it("the README says once how to call firedrill in a checkout, and once the right Node version", () => {
    const text = read("README.md");
    const { engines } = JSON.parse(read("package.json")) as { engines: { node: string } };
    assert.equal(text.split("npm run -s firedrill").length, 2);
    assert.deepEqual(
      [...text.matchAll(/Node (\d[\d.]*\d)/g)].map((match) => `>=${match[1]}`),
      [engines.node],
    );
  });

  it("each dependency is explained, and no other", () => {
    const explained = read("docs/design/dependencies.md")
      .split("\n")
      .filter((line) => line.startsWith("| `"))
      .flatMap((line) => [...line.split("|")[1]!.matchAll(/`([^`]+)`/g)].map((match) => match[1]!));
    const { dependencies } = JSON.parse(read("bundled/package.json")) as { dependencies: Record<string, string> };
    const site = JSON.parse(read("site/package.json")) as Pick<typeof manifest, "devDependencies">;
    const declared = Object.keys({ ...manifest.devDependencies, ...site.devDependencies, ...dependencies });
    assert.deepEqual(explained.sort(), declared.sort());
  });

  it("the lock file names no download address", () => {
    for (const file of ["package-lock.json", "site/package-lock.json"])
      assert.doesNotMatch(read(file), /"resolved": "\w+:/);
  });
});
