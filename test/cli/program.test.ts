import assert from "node:assert/strict";
import { globSync } from "node:fs";
import { commands, firstScreen, renamed } from "../../cli/commands.ts";
import { makeProgram } from "../../cli/program.ts";
import { firedrill, root } from "../e2e/firedrill.ts";
import { textAt } from "../scratch.ts";

const listed = (screen: string): string[] => [...screen.matchAll(/^ {2}([a-z]+) {2,}\S/gm)].map(([, name]) => name!);

describe("the help", () => {
  it("lists the most common commands", () => {
    const screen = firstScreen({ all: false });
    assert.equal(
      listed(screen).join(" "),
      "init survey list explain plan run lab gate during gameday history report status stop recover",
    );
  });

  it("lists all commands with --all, in 80 columns, without former names", async () => {
    const { stdout } = await firedrill("help", "--all");
    assert.doesNotMatch(stdout, /^.{81}/m);
    const missing = commands.map(({ name }) => name).filter((name) => !listed(stdout).includes(name));
    assert.deepEqual(missing, ["watchdog", ...Object.keys(renamed)]);
  });

  it("prints the pages of the manual that it names, and no other file", async () => {
    const pages = firstScreen({ all: false }).match(/(?<=help )[a-z]+/g)!;
    assert.equal(pages.length, 3);
    for (const page of [...pages, "drills", "faults", "probes", "reference/gate"]) {
      const { stdout } = await firedrill("help", page);
      assert.ok(stdout.startsWith(textAt(root, /docs\/[\w-]+\/[\w-]+\.md(?=\n$)/.exec(stdout)![0])), page);
    }
    assert.equal((await firedrill("help", "../CHANGELOG")).stdout.includes("# Changelog"), false);
  });

  it("has examples that can be typed as they are", () => {
    const examples = [...firstScreen({ all: false }).matchAll(/^ {2}firedrill (.+?) +#/gm)];
    let understood = 0;
    for (const [, words] of examples) makeProgram(() => (understood += 1)).parse(words!.split(" "), { from: "user" });
    assert.equal(understood, 3);
  });
});

describe("a mistake on the command line", () => {
  for (const [typed, message] of [
    ["run pod-kill --sed=1", "unknown option '--sed=1'; did you mean --seed?"],
    ["run pod-kill --allow x", "unknown option '--allow'; did you mean --allow-protected?"],
    ["run pod-kill --colour", "unknown option '--colour'; see firedrill run --help"],
    ["lab dwon", "unknown command 'dwon'; did you mean down?"],
    ["list falts", 'the argument is "falts"; did you mean faults?'],
    [
      "list web server",
      'the argument is "web"; give one of faults, probes, drills; to find a drill: firedrill list drills web server',
    ],
    ["history --verdict hled", '--verdict is "hled"; did you mean held?'],
    ["history --verdict fine", '--verdict is "fine"; give one of held, broken, inconclusive'],
    ["history --baseline main", "--baseline only applies together with --compare"],
    ["status --health --locks", "option '--health' cannot be used with option '--locks'; see firedrill status --help"],
    ["gate pod-kill --repeat 51", '--repeat is "51"; give a whole number from 1 to 50'],
  ] as const) {
    it(`is answered in one line: ${typed}`, () => {
      const parse = () => makeProgram(() => assert.fail("understood")).parse(typed.split(" "), { from: "user" });
      assert.throws(parse, { message, exitCode: 2 });
    });
  }

  for (const [topic, hint] of [
    ["meshez", "did you mean meshes?"],
    ["rnu", "did you mean run?"],
    ["giraffes", "see firedrill help --all, or firedrill help manual"],
  ] as const) {
    it(`leads on from help ${topic}`, async () => {
      const stderr = `no command or page of the manual has '${topic}'; ${hint}\n`;
      assert.deepEqual(await firedrill("help", topic), { code: 2, stdout: "", stderr });
    });
  }

  it("suggests the new name when it is close to a former one", async () => {
    const stderr = "unknown command 'obsreve'; did you mean during --for?\n";
    assert.deepEqual(await firedrill("obsreve", "2h"), { code: 2, stdout: "", stderr });
  });
});

describe("the former names of commands", () => {
  it("appear in no message, document or template", () => {
    const former = new RegExp(`(?<!of )firedrill"?,? "?(${Object.keys(renamed).join("|")})\\b.*`, "g");
    const files = globSync(["{cli,runner,reports,scenarios,lab,docs,deploy}/**/*.{ts,md,yml,yaml,sh}", "README.md"], {
      cwd: root,
    });
    assert.ok(files.length > 100);
    const found = files.flatMap((file) => (textAt(root, file).match(former) ?? []).map((line) => `${file}: ${line}`));
    assert.deepEqual(found, []);
  });
});
