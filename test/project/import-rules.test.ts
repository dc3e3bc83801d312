import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { checkImports } from "../../scripts/import-rules.ts";
import { readImports } from "../../scripts/read-imports.ts";
import { readSentences } from "../../scripts/read-sentences.ts";
import { tempFolder, put, root, textAt } from "../scratch.ts";

describe("the import-direction check", () => {
  const check = (sources: Record<string, string>): string[] =>
    checkImports(
      Object.entries(sources).map(([path, source]) => ({
        path,
        imports: readImports(source),
        sentences: readSentences(source),
      })),
      ["@aws-sdk/client-ec2", "@opentelemetry/api", "ws", "zod"],
      ["mocha"],
    ).map(({ file, line, message }) => `${file}:${line} ${message}`);

  it("keeps tcp, dns and grpc to the public contract", () => {
    for (const path of ["tcp", "dns", "grpc"].map((kind) => `runner/probes/services/${kind}/${kind}.ts`)) {
      assert.deepEqual(check({ [path]: textAt(root, path) }), []);
      const more = `import { time } from "../../../core/index.ts";\n${textAt(root, path)}`;
      assert.match(check({ [path]: more }).join(), /may import only that and Node's modules/);
    }
  });

  it("finds a sentence about a run outside of reports/words, and leaves errors, labels and comments alone", () => {
    const source = [
      "print(`run ${run} has ended${end ? `; its report is in ${folder}` : ''}`);",
      'const quote = /[`"(]/; // `run ${run} has ended`',
      "if (a) throw new ExpectedError(`run ${run} holds no lock; ${list((one) => `${one} is under way`)}`);",
      "warn(`${path} could not be written: ${messageOf(error)}`);",
      "const more = html`<p class='was is are'>and ${count} more, in report.json</p>`;",
      "// Not about a run: bad input.",
      "warn(`the suite has ${names}`);",
      "const page = html`<p>${name} was replaced in time</p>`;",
      'note("the watchdog is gone", "What was broken", "first request served");',
      'note("fault " + fault.id + " ended early");',
      'throw wrong("it is not JSON");',
    ].join("\n");
    const found = (path: string) =>
      check({ [path]: source }).map((line) => /:(\d+) only .*"(.*)" there/.exec(line)?.slice(1));
    for (const path of ["cli/stop/a.ts", "cli/new/a.ts", "runner/recovery/a.ts", "reports/page/a.ts"])
      assert.deepEqual(found(path), [
        ["1", "; its report is in …"],
        ["1", "run … has ended…"],
        ["8", "<p>… was replaced in time</p>"],
        ["9", "the watchdog is gone"],
        ["10", "fault … ended early"],
      ]);
    for (const path of ["reports/words/a.ts", "runner/faults/a.ts"]) assert.deepEqual(found(path), []);
  });

  const forbidden: [what: string, path: string, source: string, message: RegExp][] = [
    [
      "scenarios to runner",
      "scenarios/a.ts",
      `import { b } from '../runner/b.ts';`,
      /scenarios\/ may import nothing of ours, not runner\/b\.ts: .*drill language/,
    ],
    [
      "words for a unit to the judge",
      "runner/judging/a.ts",
      `import { shortName, time as said } from '../core/index.ts';`,
      /judging\/ may not import time: it yields facts/,
    ],
    [
      "a duration as drills write it to a run",
      "runner/execution/a.ts",
      `import { formatDuration } from '../../scenarios/duration.ts';`,
      /execution\/ may not import formatDuration/,
    ],
    [
      "files to the model of Kubernetes",
      "runner/kubernetes-model/a.ts",
      `import { readFile } from 'node:fs';`,
      /it is pure/,
    ],
    [
      "a client to the model of Kubernetes",
      "runner/kubernetes-model/a.ts",
      `import { KubeConfig } from '@kubernetes/client-node';`,
      /it is pure/,
    ],
    [
      "a count to the consistency checks",
      "runner/consistency/etcd/a.ts",
      `import { count } from '../../core/index.ts';`,
      /consistency\/ may not import count/,
    ],
    [
      "a list to a gate",
      "runner/campaigns/gate/a.ts",
      `import { listed } from '../../core/index.ts';`,
      /gate\/ may not import listed/,
    ],
    [
      "a duration to the live view",
      "cli/live/a.ts",
      `import { roughTime } from '../../runner/core/index.ts';`,
      /cli\/live\/ may not import roughTime: .*only reports\/words/,
    ],
    [
      "runner to reports",
      "runner/core/a.ts",
      `import { b } from '../../reports/b.ts';`,
      /runner\/ may import scenarios\/, not reports\/b\.ts/,
    ],
    [
      "runner to lab, even for a type",
      "runner/faults/a.ts",
      `import type { B } from '../../lab/index.ts';`,
      /not lab\/index\.ts: .*staging/,
    ],
    [
      "the inside of another room, even for a type",
      "runner/judging/a.ts",
      `import type { B } from '../journal/b.ts';`,
      /runner\/journal\/b\.ts is inside a room; import it by runner\/journal\/index\.ts/,
    ],
    ["cli to the inside of a room", "cli/a.ts", `import { b } from '../runner/journal/b.ts';`, /is inside a room/],
    [
      "a room above",
      "runner/journal/a.ts",
      `import type { B } from '../judging/index.ts';`,
      /journal\/ may import core, kubernetes-model, environment, platform, not judging\/, which is above it/,
    ],
    ["a room's own door", "runner/journal/a.ts", `import { b } from './index.ts';`, /not its own room's door/],
    [
      "reports to runner code",
      "reports/a.ts",
      `import { b } from '../runner/judging/index.ts';`,
      /reports\/ may only "import type" from runner\/judging\/index\.ts/,
    ],
    [
      "reports to scenarios",
      "reports/a.ts",
      `import type { B } from '../scenarios/b.ts';`,
      /reports\/ may import runner\/, not scenarios\/b\.ts/,
    ],
    ["lab to runner", "lab/aws/a.ts", `import { b } from '../../runner/b.ts';`, /lab\/ may import nothing of ours/],
    [
      "cli to the inside of the lab",
      "cli/a.ts",
      `import { b } from '../lab/net/b.ts';`,
      /cli\/ may import lab\/index\.ts, not lab\/net\/b\.ts/,
    ],
    [
      "cli to a lab that is always loaded",
      "cli/a.ts",
      `import { b } from '../lab/index.ts';`,
      /only when it is needed/,
    ],
    ["cli to test", "cli/a.ts", `import { b } from '../test/b.ts';`, /not test\/b\.ts/],
    [
      "an SDK outside its place",
      "runner/faults/a.ts",
      `import { EC2 } from '@aws-sdk/client-ec2';`,
      /only runner\/platform\/ may import "@aws-sdk\/client-ec2"/,
    ],
    [
      "OpenTelemetry outside its place",
      "runner/execution/a.ts",
      `import { trace } from '@opentelemetry/api';`,
      /only runner\/notifying\/telemetry\/ may/,
    ],
    ["what only the lab needs", "cli/a.ts", `import { WebSocket } from 'ws';`, /only lab\/ may import "ws"/],
    [
      "an SDK loaded when needed",
      "cli/a.ts",
      `export const load = () => import('@aws-sdk/client-ec2');`,
      /only runner\/platform\//,
    ],
    ["an SDK re-exported", "reports/a.ts", `export * from '@aws-sdk/client-ec2';`, /only runner\/platform\//],
    [
      "a package nobody declared",
      "runner/core/a.ts",
      `import pad from 'left-pad';`,
      /"left-pad" is not among the dependencies/,
    ],
    ["an inner file of a package", "scenarios/a.ts", `import a from 'zod/lib/a.js';`, /is inside a package/],
    ["the same in a test", "test/a.ts", `import a from '@opentelemetry/api/a.js';`, /is inside a package/],
    ["the same by its path", "test/a.ts", `import a from '../node_modules/zod/a.js';`, /is inside a package/],
    ["an undeclared package in a test", "test/a.ts", `import pad from 'left-pad';`, /"left-pad" is not declared/],
    ["a tool in the product", "cli/a.ts", `import Mocha from 'mocha';`, /"mocha" is not among the dependencies/],
    ["a loader hook", "cli/a.ts", `import { registerHooks } from 'node:module';`, /registerHooks hides/],
    [
      "a Node module without its prefix",
      "runner/core/a.ts",
      `import fs from 'fs';`,
      /Node's own modules begin with "node:"/,
    ],
    [
      "a folder nobody thought of",
      "plugins/a.ts",
      `import { b } from './b.ts';`,
      /plugins\/ is a folder without a rule/,
    ],
  ];
  for (const [what, path, source, message] of forbidden) {
    it(`refuses ${what}`, () => {
      const [violation, ...more] = check({ [path]: `// a first line\n${source}\n` });
      assert.deepEqual(more, []);
      assert.match(violation ?? "nothing", message);
      assert.ok(violation?.startsWith(`${path}:2 `), violation);
    });
  }

  it("refuses to bypass the door of a clients folder, except to load a client on first use", () => {
    const [violation] = check({ "runner/platform/identity.ts": `import { a } from './aws/api.ts';` });
    assert.match(violation ?? "nothing", /inside a folder of clients; import it by runner\/platform\/aws\/index\.ts/);
    assert.deepEqual(check({ "runner/platform/clients.ts": `await import('./aws/ec2.ts');` }), []);
  });

  it("refuses a file of runner/ that is in none of its rooms", () => {
    for (const path of ["runner/a.ts", "runner/attic/a.ts"]) {
      const [violation, ...more] = check({ [path]: `export const a = 1;` });
      assert.deepEqual(more, []);
      assert.match(
        violation ?? "nothing",
        /runner\/ is its rooms and nothing else \(core, kubernetes-model, environment, .*\); move it into one/,
      );
    }
  });

  const allowed: [what: string, path: string, source: string][] = [
    ["runner to scenarios", "runner/core/a.ts", `import { b } from '../../scenarios/b.ts';`],
    ["a room below, by its door", "runner/judging/a.ts", `import { b } from '../journal/index.ts';`],
    [
      "reports to the types of runner",
      "reports/a.ts",
      `import type {\n  B, // the judged run\n  C,\n} from '../runner/judging/index.ts';`,
    ],
    ["cli to the way into a lab", "cli/a.ts", `import { b } from '../lab/enter.ts';`],
    ["cli to the front of the lab", "cli/a.ts", `const lab = await import('../lab/index.ts');`],
    ["an SDK in its place", "runner/platform/aws/ec2.ts", `import { EC2 } from '@aws-sdk/client-ec2';`],
    ["anything to test", "test/a.test.ts", `import { b } from '../lab/net/b.ts';`],
    ["a package and a module of Node", "scenarios/a.ts", `import { z } from 'zod';\nimport { join } from 'node:path';`],
    [
      "an import told about in a comment",
      "scenarios/a.ts",
      `/**\n * import { b } from '../runner/b.ts';\n */\nexport const a = 1;`,
    ],
  ];
  for (const [what, path, source] of allowed) {
    it(`allows ${what}`, () => assert.deepEqual(check({ [path]: source }), []));
  }

  it("reports a cycle once, with all its files", () => {
    const violations = check({
      "runner/core/a.ts": `import { b } from './b.ts';`,
      "runner/core/b.ts": `import { c } from './c.ts';`,
      "runner/core/c.ts": `import { a } from './a.ts';`,
    });
    assert.equal(violations.length, 1);
    assert.match(
      violations[0]!,
      /^runner\/core\/c\.ts:1 import cycle runner\/core\/a\.ts → runner\/core\/b\.ts → runner\/core\/c\.ts → runner\/core\/a\.ts/,
    );
  });

  it("reports a cycle of type imports too", () => {
    const [violation, ...more] = check({
      "runner/core/a.ts": `import type { B } from './b.ts';`,
      "runner/core/b.ts": `import { a } from './a.ts';`,
    });
    assert.deepEqual(more, []);
    assert.match(violation ?? "nothing", /import cycle/);
  });

  for (const back of [
    `import { a } from '../gate/b.ts';`,
    `import type { A } from '../gate/command.ts';`,
    `await import('../gate/b.ts');`,
  ]) {
    it(`reports a cycle among the folders of cli/ whose files form none: ${back}`, () => {
      const forth = { "cli/gate/a.ts": `import { b } from '../survey/b.ts';` };
      assert.deepEqual(check(forth), []);
      const [violation, ...more] = check({ ...forth, "cli/survey/a.ts": back });
      assert.deepEqual(more, []);
      assert.match(violation!, /^cli\/survey\/a\.ts:1 import cycle cli\/gate\/ → cli\/survey\/ → cli\/gate\//);
    });
  }

  it("keeps the shared folders of cli/ from importing a command", () => {
    assert.deepEqual(check({ "cli/gate/a.ts": `import { b } from '../store/b.ts';` }), []);
    const [violation] = check({ "cli/store/a.ts": `await import('../gate/b.ts');` });
    assert.match(violation!, /cli\/store\/ is in the layer "shared", and may not import cli\/gate\/b\.ts/);
  });

  it("tells a type import from a value import of the same module", () => {
    const imports = readImports(
      `import type { A } from './a.ts';\nimport { a } from './a.ts';\nexport type B = import('./b.ts').B;\n`,
    );
    assert.deepEqual(imports, [
      { specifier: "./a.ts", line: 1, typeOnly: true, dynamic: false, names: ["A"] },
      { specifier: "./a.ts", line: 2, typeOnly: false, dynamic: false, names: ["a"] },
      { specifier: "./b.ts", line: 3, typeOnly: true, dynamic: true },
    ]);
  });

  it("exits with 1 and the reason for a checkout that breaks a rule", () => {
    const checkout = tempFolder();

    for (const manifest of ["package.json", "bundled/package.json"]) put(checkout, manifest, "{}");
    put(
      checkout,
      "reports/html.ts",
      `import { judge } from '../runner/judging/index.ts';\nexport const html = judge;\n`,
    );
    const run = spawnSync(process.execPath, ["scripts/check-imports.ts", checkout], { encoding: "utf8" });
    assert.match(run.stderr, /^reports\/html\.ts:1 reports\/ may only "import type"/m);
    assert.equal(run.status, 1);
  });
});
