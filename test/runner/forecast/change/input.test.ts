import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { symlinkSync, truncateSync } from "node:fs";
import { Readable } from "node:stream";
import { inspect } from "node:util";
import * as fc from "fast-check";
import { readChange } from "../../../../cli/platform/read-change.ts";
import { documentsFrom, documentsIn } from "../../../../runner/forecast/change/manifests/documents.ts";
import { readInput } from "../../../../runner/forecast/index.ts";
import { put, tempFolder } from "../../../scratch.ts";
import { deployment, planOf } from "./sample.ts";

describe("the input of --change", () => {
  const plan = planOf("aws_db_instance", { password: "hunter2" });
  const json = JSON.stringify(plan);
  const read = (content: string | Buffer) => readChange([put(tempFolder(), "input", content)]);

  for (const [what, content] of [
    ["a binary plan", "PK\u0003\u0004hunter2"],
    ["a state file", '{"version":4,"lineage":"hunter2","resources":[]}'],
    ["a state file", '{"format_version":"1.0","values":{}}'],
    ["the log", '{"@level":"info"}\n{"@level":"info"}\n'],
    ["a plan as text", "\u001b[1mPlan:\u001b[0m 1 to add, 0 to change, 0 to destroy.\n"],
    ["Terraform source", '# etcd\nresource "aws_instance" "etcd" {\n}\n'],
    ["the Terraform plan is not valid JSON", json.slice(0, -8)],
    ["the Terraform plan is not valid JSON", json.replace('"hunter2"', "hunter2")],
    ["the Terraform plan is not valid JSON", `${json}\n${json}`],
    ["the Terraform plan is not valid JSON", `${json}\n::debug::exitcode: 0\n${json}`],
    ["empty", ""],
    ["empty", "---\n# Source: shop/templates/web.yaml\n\n"],
  ] as const) {
    it(`is refused with the right command, and is not quoted, if it is ${what} (${content.length} bytes)`, async () => {
      await assert.rejects(read(content), (error: Error) => {
        assert.match(error.message, new RegExp(`input(?: is|:\\d+:) ${what}.*tofu show -json`));
        return !inspect(error).includes("hunter2");
      });
    });
  }

  for (const [how, content] of Object.entries({
    "on Windows": `\ufeff${JSON.stringify(plan, null, 2).replaceAll("\n", "\r\n")}`,
    "by PowerShell": Buffer.from(`\ufeff${json}\r\n`, "utf16le"),
    "through setup-terraform's wrapper": `[command]/tmp/terraform-bin show -json plan.out\n${json}\n::debug::stdout: ${json}\n\n::set-output name=exitcode::0\n`,
  })) {
    it(`can be a plan that was saved ${how}`, async () => assert.deepEqual((await read(content)).plans[0]!.plan, plan));
  }

  const web = deployment("web", 2);
  for (const [what, content, advice] of [
    ["a log prefix", `10:02:03.456 STDOUT tofu: ${json}\n`, /log prefix.*show -json/],
    ["a prefix on each line", JSON.stringify(plan, null, 2).replaceAll(/^/gm, "[plan] "), /log prefix/],
    ["a log prefix, and is large", `[plan] ${json}${" ".repeat(5e6)}`, /log prefix/],
    ["make's echo", `helm template shop --set password=hunter2\n${web}`, /input:1: .*make -s/],
    ["make's echo and no separator", `kustomize build .\n${web.slice(4)}`, /make -s/],
    ["make's folder", `make[1]: Entering directory '/shop'\n${web}`, /make -s/],
    [
      "Helm's header",
      `Release "a" has been upgraded.\nNAME: a\nLAST DEPLOYED: today\nMANIFEST:\n${web}`,
      /helm install/,
    ],
    ["Helm's notes", `${web}\nNOTES:\n1. Log in\nwith hunter2\n`, /helm install/],
  ] as const) {
    it(`is refused with the way to get it alone if it has ${what}`, async () => {
      await assert.rejects(
        read(content),
        (error: Error) => advice.test(error.message) && !inspect(error).includes("hunter2"),
      );
    });
  }

  it("is refused past its size: as a file, a folder, old manifests or one document", async () => {
    const sparse = (start: string, mebibytes: number, folder = tempFolder(), name = "a.json"): string => {
      const file = put(folder, name, start);
      truncateSync(file, mebibytes * 2 ** 20);
      return file;
    };
    await assert.rejects(readChange([sparse(web, 400)]), /--change has more than 50 MiB of manifests/);
    await assert.rejects(readChange([sparse(web, 1)], [sparse("{", 51)]), /--previous has more than 50 MiB/);
    await assert.rejects(
      readChange([sparse(web + web, 5)]),
      /a.json:13: the manifest has a document that is larger than 4 MiB/,
    );
    const [plans, manifests] = [tempFolder(), tempFolder()];
    for (let index = 0; index < 17; index += 1) {
      sparse("{", 30, plans, `${index}.json`);
      sparse(web, 3, manifests, `${index}.yaml`);
    }
    await assert.rejects(readChange([plans]), /more than 500 MiB in all/);
    await assert.rejects(readChange([manifests]), /more than 50 MiB of manifests/);
    assert.equal((await read(json.padEnd(51 * 2 ** 20))).plans.length, 1);
  });

  it("is refused if standard input never ends @linux", () => {
    const { status, stderr } = spawnSync("sh", [
      "-c",
      'yes -- "$1" | "$0" cli/main.js forecast --change -',
      process.execPath,
      `---\n${"#".repeat(1_000)}`,
    ]);
    assert.match(String(stderr), /more than 50 MiB of manifests/);
    assert.equal(status, 2);
  });

  it("keeps its line numbers across separators, directives and lists", async () => {
    const list = "--- # a list\nkind: List\nitems:\n- apiVersion: v1\n  kind: Secret\n  metadata: { name: a }\n";
    const text = `%YAML 1.1\n${web}note: |\n  ---\n...\n%YAML 1.1\n${web.replaceAll("\n", "\r\n")}---\n${list}`;
    assert.deepEqual(
      (await read(text)).manifests.map((one) => one.lineOf("metadata.name")),
      text.split("\n").flatMap((line, index) => (line.includes("metadata: { name") ? [index + 1] : [])),
    );
  });

  it("can be manifests as several JSON documents", async () => {
    const one = '{"apiVersion":"v1","kind":"Secret","metadata":{"name":"a"}}';
    assert.equal((await read(`${one}\n---\n${one}\n`)).manifests.length, 2);
  });

  it("is refused if it has only an empty list", async () => {
    await assert.rejects(read("kind: List\nitems: []\n"), /no Kubernetes objects in .*input.*helm template/);
  });

  it("has the same documents wherever its chunks end", async () => {
    const piece = fc.constantFrom("-", "--", "---", "\n", "\n---", "\r", " ", "a: b", "%YAML 1.1");
    await fc.assert(
      fc.property(fc.array(piece, { maxLength: 40, size: "max" }), async (pieces) => {
        const found = [];
        for await (const document of documentsFrom("a", Readable.from(pieces))) found.push(document);
        const expected = [...documentsIn(pieces.join("").replaceAll(/\r(?!\n)/g, "\n"))];
        assert.deepEqual(
          found.filter(({ text }) => text),
          expected.filter(({ text }) => text),
        );
      }),
      { numRuns: 500 },
    );
  });

  for (const encoding of ["utf8", "utf16le"] as const)
    it(`can have characters that span two chunks, in ${encoding}`, async () => {
      const { manifests } = await read(Buffer.from(`\ufeff${web}# ${"€😀".repeat(50_000)}\n${web}`, encoding));
      assert.deepEqual(
        manifests.map((one) => one.lineOf("kind")),
        [3, 16],
      );
    });

  it("is parsed before all of it has arrived", async () => {
    async function* chunks(): AsyncGenerator<Buffer> {
      yield Buffer.from(`replicas: 2\n${web.repeat(300)}`);
      assert.fail("it was read on");
    }
    await assert.rejects(
      readInput("a", chunks(), () => {}),
      /a:1: the manifest is not a Kubernetes object/,
    );
  });

  for (const [apiVersion, kind, field] of [
    ["v1", "ConfigMap", "data: { dashboard.json: TEXT }"],
    ["v1", "Secret", "stringData: { tls.key: TEXT }"],
    ["apiextensions.k8s.io/v1", "CustomResourceDefinition", "spec: { versions: [{ description: TEXT }] }"],
    ["example.test/v1", "Widget", "spec: { script: TEXTTEXTTEXT }"],
  ] as const)
    it(`keeps only a digest of the contents of a ${kind}`, async () => {
      const [one, same, other] = await Promise.all(
        ["a", "a", "b"].map(async (end) => {
          const text = `apiVersion: ${apiVersion}\nkind: ${kind}\nmetadata: { name: a }\nstatus: TEXT\n${field}`;
          return JSON.stringify((await read(text.replaceAll("TEXT", "hunter2".repeat(30) + end))).manifests[0]!.object);
        }),
      );
      assert.doesNotMatch(one!, /hunter2/);
      assert.equal(one, same);
      assert.notEqual(one, other);
    });

  it("keeps a long text that a rule reads", async () => {
    const path = `/${"a".repeat(600)}`;
    const route = `apiVersion: gateway.networking.k8s.io/v1\nkind: HTTPRoute\nmetadata: { name: a }\n`;
    const { manifests } = await read(`${route}spec: { rules: [{ matches: [{ path: { value: ${path} } }] }] }`);
    assert.ok(JSON.stringify(manifests[0]!.object).includes(path));
  });

  it("can be a folder of manifests, but not a chart, or one with Terraform source", async () => {
    const folder = tempFolder();
    const files = [put(folder, "a.yml", deployment("a", 2)), put(folder, "b/b.yaml", deployment("b", 2))];
    symlinkSync(folder, `${folder}/b/loop`);
    for (const other of ["README.md", "disabled.yaml"]) put(folder, other, "# Nothing");
    assert.deepEqual(
      (await readChange([folder, files[0]!])).manifests.map(({ file }) => file),
      files,
    );
    put(folder, "main.tf", "terraform {\n}");
    await assert.rejects(readChange([folder]), /main.tf is Terraform source/);
    put(folder, "Chart.yaml", "name: shop");
    await assert.rejects(readChange([folder]), /helm template/);
  });
});
