import assert from "node:assert/strict";
import { existsSync, readFileSync } from "node:fs";
import { createServer } from "node:http";
import { join } from "node:path";
import { byGroup, catalogueEntries, search } from "../../cli/reference/catalogue.ts";
import { manualPage } from "../../cli/terminal/manual.ts";
import { createMask } from "../../runner/core/mask.ts";
import { readEnvironment } from "../../runner/environment/environment-file.ts";
import { missingBounds } from "../../runner/planning/limits.ts";
import { catalogue } from "../../scenarios/find.ts";
import { afterTest, listen, put, tempFolder } from "../scratch.ts";
import { coreDrills } from "./core-drills.ts";
import { expectExit } from "./firedrill.ts";
import { answers } from "./in-process.ts";

const printed = async (...words: string[]): Promise<string> => (await answers(0, ...words)).stdout;
const drills = async (...words: string[]): Promise<string[]> =>
  (await printed("list", "drills", ...words)).match(/^[a-z\d-]+(?= {2})/gm) ?? [];

describe("a newcomer's three commands", () => {
  for (const [task, drill, page] of [
    ["kill a pod", "pod-kill", "pods"],
    ["a mesh proxy", "mesh-proxy-kill", "meshes"],
    ["lose a service mesh's proxy", "mesh-proxy-kill", "meshes"],
    ["rds failover", "rds-failover", "aws"],
    ["linkerd", "mesh-proxy-kill", "meshes"],
    ["etcd's leader", "etcd-leader-loss", "etcd"],
    ["a database's failover", "primary-kill", "failover"],
    ["Postgres", "primary-kill", "failover"],
  ] as const)
    it(`lead from "${task}" to ${drill} and its page`, async () => {
      assert.match(await printed("--help"), /firedrill list drills \w+\n +explain/);
      const found = await drills(...task.split(" "));
      assert.ok(found.includes(drill) && found.length <= 12, found.join(" "));
      const text = await printed("explain", drill);
      assert.match(text, new RegExp(`^Needs\n.+^Takes\n.+^  firedrill run ${drill}\\b`, "ms"));
      assert.ok(text.includes(`Manual\n  firedrill help ${page}\n`), text);
      assert.ok((await printed("help", page)).includes(drill), `${page} doesn't name ${drill}`);
    });

  it("lead to the page on a gate in CI", async () => {
    assert.match(await printed("--help"), /help ci\b/);
    assert.match((await answers(2, "list", "drills", "a gate in CI")).stderr, /firedrill help ci$/m);
    const path = /^Manual: (.+\/gate\.md)$/m.exec(await printed("help", "gate"))![1]!;
    assert.ok((await printed("help", "ci")).startsWith(readFileSync(path, "utf8")));
  });
});

describe("the list of drills", () => {
  it("has the lab's and the survey's own only on request", async () => {
    const usual = await drills();
    assert.ok(!usual.includes("survey-evicted") && !usual.includes("gateway-loss"));
    assert.ok((await drills("zone")).includes("edge-zone-loss"));
    assert.ok((await drills("--tag", "survey")).includes("survey-evicted"));
    assert.deepEqual((await drills("--all")).sort(), await catalogue());
  });

  it("has the README's five drills, and finds them by the words that people use", async () => {
    const [usual, entries] = [await drills(), await catalogueEntries()];
    for (const { drill, words } of coreDrills) {
      assert.ok(usual.includes(drill), drill);
      for (const query of words)
        assert.ok(
          search(entries, query).some(({ name }) => name === drill),
          `"${query}" doesn't find ${drill}`,
        );
    }
  });

  it("finds a tag in a drill's name or group too", async () => {
    assert.deepEqual(await drills("--tag", "aws", "--tag", "failover"), ["elasticache-failover", "rds-failover"]);
  });

  it("is complete and sorted as JSON", async () => {
    const listed = JSON.parse(await printed("list", "drills", "--json")) as { name: string }[];
    assert.deepEqual(
      listed.map(({ name }) => name),
      await catalogue(),
    );
    assert.deepEqual(Object.keys(listed[0]!), ["name", "summary"]);
  });

  it("says so if a word or a tag matches nothing", async () => {
    assert.match((await answers(2, "list", "drills", "mainframe")).stderr, /^no drills match "mainframe"/);
    assert.match((await answers(2, "list", "drills", "--tag", "leadr")).stderr, /did you mean leader/);
  });

  it("leads on to what works with any server", async () => {
    const { stderr } = await answers(2, "list", "drills", "web", "server");
    const commands = stderr.match(/(?<=firedrill )(?:explain|help) [\w-]+/g)!;
    assert.deepEqual(commands, ["explain process-kill", "explain process-pause", "help during"]);
    for (const command of commands) await printed(...command.split(" "));
  });

  it("has a page of the manual for each group", async () => {
    for (const [{ page }] of byGroup(await catalogueEntries()))
      assert.equal(await printed("help", page), manualPage(page));
  });

  it("doesn't call a drill unfit that only lacks a parameter", async () => {
    const env = put(
      tempFolder(),
      "env.yaml",
      "name: here\nreach: { local: {} }\nmachines: [{ name: laptop, address: 127.0.0.1 }]\n",
    );
    const text = await printed("list", "drills", "service-stop", "--tag", "hosts", "--fits", "--env", env);
    assert.match(text, /^firedrill run service-stop .*--set \S+=…/m);
    assert.doesNotMatch(text, /can't run/);
  });
});

describe("init --url", () => {
  it("is enough for during", async () => {
    const paths = new Set<string | undefined>();
    const server = createServer((request, response) => response.end(() => paths.add(request.url)));
    afterTest(() => server.close());
    const file = join(tempFolder(), "env.yaml");
    await expectExit(0, "init", file, "--url", `http://127.0.0.1:${await listen(server)}/health`);
    await expectExit(0, "during", "--env", file, "--out", tempFolder(), "--", "true");
    assert.deepEqual([...paths], ["/health"]);
    assert.match((await answers(2, "during", "--env", file, "--", "README.md")).stderr, /mean \.\/README\.md\?/);
    assert.match((await answers(2, "init", file, "--url", "http://localhost/")).stderr, /to its traffic\.urls/);
  }).timeout("3m");

  it("writes the limits that a drill would otherwise be refused for", async () => {
    const file = join(tempFolder(), "env.yaml");
    await answers(0, "init", file, "--url", "http://127.0.0.1:8080/health");
    assert.deepEqual(missingBounds(await readEnvironment(file, { variables: {}, mask: createMask() })), []);
  });

  for (const url of ["localhost:8080", "ftp://localhost/", "http://*.localhost/", "http://kim:hunter2@localhost/"])
    it(`writes nothing for ${url}`, async () => {
      const file = join(tempFolder(), "env.yaml");
      assert.match((await answers(2, "init", file, "--url", url)).stderr, /^--url (?!.*hunter2)/);
      assert.ok(!existsSync(file));
    });
});
