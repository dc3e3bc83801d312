import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { join, relative } from "node:path";
import { chooseEnvironment, type ChosenEnvironment } from "../../cli/platform/environment-file.ts";
import { agree, noteOwnRecord } from "../../cli/trust/agreements.ts";
import { requireMayRun } from "../../cli/trust/may-run.ts";
import { programsOf } from "../../cli/trust/programs.ts";
import { secretsSentBy } from "../../cli/trust/secrets-sent.ts";
import { startTimeOf } from "../../runner/core/index.ts";
import { tempFolder, put, setVariable } from "../scratch.ts";

describe("an environment that nobody has named", () => {
  let folder: string;

  beforeEach(() => {
    folder = tempFolder();
    setVariable("XDG_STATE_HOME", folder);
  });

  const file = (name: string, text: string | Buffer): string => put(folder, name, text);
  const chosen = async (says: object, name = "theirs.yaml"): Promise<ChosenEnvironment> =>
    (await chooseEnvironment({ env: file(name, JSON.stringify({ name: "theirs", ...says })) }))!;
  const loggingIn = (user: object, server = "https://127.0.0.1:1"): object => ({
    kubernetes: {
      kubeconfig: file(
        "kubeconfig",
        JSON.stringify({
          clusters: [{ name: "k", cluster: { server } }],
          users: [{ name: "u", user }],
          contexts: [{ name: "c", context: { user: "u", cluster: "k" } }],
        }),
      ),
      context: "c",
    },
  });
  const bySsh = (config: string | Buffer): object => ({ reach: { ssh: { config: file("ssh", config) } } });

  const ways: [what: string, says: (word: string) => object, shown: RegExp][] = [
    ["a command", (word) => ({ commands: { flip: { run: ["true"], inForce: [word] } } }), /commands\.flip: true; one/],
    ["the observers' Node", (word) => ({ observers: { node: `./${word}` } }), /observers\.node: \.\/one/],
    [
      "a script in place of that Node",
      (word) => ({ observers: { node: relative(".", file("node.sh", word)) } }),
      /observers\.node: \S+node\.sh/,
    ],
    ["the observers' image", (word) => ({ observers: { image: word } }), /observers\.image: one/],
    [
      "the script of a command",
      (word) => (file("flip.sh", word), { commands: { flip: { run: ["sh", "flip.sh"] } } }),
      /commands\.flip: sh flip\.sh/,
    ],
    [
      "a large script",
      (word) => (file("big.js", word.padStart(2 ** 21)), { commands: { flip: { run: ["node", "big.js"] } } }),
      /node big\.js/,
    ],
    [
      "a large script without an extension",
      (word) => (file("big", `#!${word.padStart(2 ** 21)}`), { commands: { flip: { run: ["sh", "big"] } } }),
      /sh big/,
    ],
    [
      "an exec plugin",
      (word) => loggingIn({ exec: { command: "aws", args: [word, "--token", "canary-4711"] } }),
      /kubeconfig: aws one --token '\*\*\*'/,
    ],
    [
      "a variable of an exec plugin",
      (word) => loggingIn({ exec: { command: "aws", env: [{ name: "LD_PRELOAD", value: word }] } }),
      /LD_PRELOAD=one'? aws/,
    ],
    [
      "an old auth provider",
      (word) => loggingIn({ "auth-provider": { name: "gcp", config: { "cmd-path": "gcloud", "cmd-args": word } } }),
      /kubeconfig: gcloud one/,
    ],
    ["a proxy of ssh", (word) => bySsh(`Host *\n  proxycommand=${word} %h\n`), /ssh: proxycommand=one %h/],
    ["a condition of ssh", (word) => bySsh(`Match exec ${word}\n`), /ssh: Match exec one/],
    [
      "a file that ssh includes",
      (word) => bySsh(`Include ${file("more", `PKCS11Provider ${word}.so\n`)}\n`),
      /ssh: PKCS11Provider one\.so/,
    ],
    [
      "an ssh configuration that isn't UTF-8",
      (word) => bySsh(Buffer.from(`# \xff\nProxyCommand ${word}\n`, "latin1")),
      /ssh: ProxyCommand one/,
    ],
    [
      "a host name with shell code",
      (word) => ({ reach: { ssh: {} }, machines: [{ name: `$(${word})` }] }),
      /to a shell: \$\(one\)/,
    ],
    ["an image for nodes", (word) => ({ reach: { kubernetes: { image: word } } }), /reach\.kubernetes\.image: one/],
    [
      "an image for the watchdog",
      (word) => ({ watchdog: { job: { namespace: "n", image: word, serviceAccount: "s" } } }),
      /watchdog\.job\.image: one/,
    ],
  ];
  for (const [what, says, shown] of ways) {
    it(`runs ${what} only once it is trusted, for that file`, async () => {
      const first = await chosen(says("one"));
      await assert.rejects(requireMayRun(first), shown);
      agree(first.file, await programsOf(first.environment));
      await requireMayRun(await chosen({ ...says("one"), protected: true }));
      await assert.rejects(requireMayRun(await chosen(says("one"), "other.yaml")), shown);
      await assert.rejects(requireMayRun(await chosen(says("two"))), /haven't agreed to/);
    });
  }

  const secrets: [what: string, says: (url: string) => object, shown: RegExp][] = [
    [
      "a file",
      (url) => ({ prometheus: { url, token: `\${file:${file("token", "canary-4711")}}` } }),
      /prometheus\.token: \$\{file:.*token\}/,
    ],
    [
      "a variable",
      (url) => ({ opentelemetry: { endpoint: url, headers: { key: "${env:XDG_STATE_HOME}" } } }),
      /opentelemetry\.headers\.key: \$\{env:XDG_STATE_HOME\}/,
    ],
    [
      "the user's AWS credentials",
      (endpoint) => ({ aws: { region: "eu-west-1", accountId: "123456789012", endpoint } }),
      /your AWS credentials, to https:\/\/one\.invalid/,
    ],
    [
      "a kubeconfig's token file",
      (server) => loggingIn({ tokenFile: "token" }, server),
      /kubeconfig: the file .*token, to https:\/\/one\.invalid/,
    ],
  ];
  for (const [what, says, shown] of secrets) {
    it(`sends ${what} only to trusted addresses`, async () => {
      const first = await chosen(says("https://one.invalid"));
      await assert.rejects(requireMayRun(first), shown);
      agree(first.file, await secretsSentBy(first));
      await requireMayRun(first);
      await assert.rejects(
        requireMayRun(await chosen(says("https://two.invalid"))),
        /would send secrets to addresses that you haven't agreed to:\n.*\nIf you trust it, name it yourself: --env /,
      );
    });
  }

  it("is refused if a script can't be hashed, but can still be read for an undo", async () => {
    execFileSync("mkfifo", [join(folder, "pipe.sh")]);
    for (const says of [
      { commands: { flip: { run: ["true"], undo: ["sh", "pipe.sh"] } } },
      loggingIn({ exec: { command: "./pipe.sh" } }),
    ]) {
      await assert.rejects(requireMayRun(await chosen(says)), /pipe\.sh can't be hashed.*: it is a pipe or a device/);
    }
  });

  it("can't take the place of --env through FIREDRILL_INSIDE outside a lab", async () => {
    for (const more of ["enter: { pid: 2, startTime: 1 }", "# enter"]) {
      setVariable("FIREDRILL_INSIDE", file("inside.yaml", `name: inside\n${more}\n`));
      assert.equal((await chosen({})).environment.name, "theirs");
    }
  });

  it("can't pass for a lab by naming some live process @linux", async () => {
    setVariable("FIREDRILL_RUNTIME_DIR", join(folder, "runtime"));
    const enter = { pid: process.pid, startTime: startTimeOf(process.pid) };
    await assert.rejects(chosen({ enter }), /enter names process \d+, which is not a lab that you have started/);
  });

  it("needs no consent for the lab's own Node, but for any other in a lab", async () => {
    const inLab = (node: string) => chosen({ enter: { pid: 2, startTime: 1 }, observers: { node } });
    await requireMayRun(await inLab("/run/firedrill/runtime/bin/node"));
    await assert.rejects(requireMayRun(await inLab("./mark.sh")), /observers\.node: \.\/mark\.sh/);
  });

  it("needs no consent if it runs no programs", async () => {
    for (const says of [
      loggingIn({ token: "canary-4711" }),
      bySsh("# ours\nHost peer-*\n  User drills\n  IdentityFile=key\n"),
      { reach: { kubernetes: {} } },
    ])
      await requireMayRun(await chosen(says));
  });

  it("runs its programs only for a journal that this user's firedrill started", async () => {
    const named = await chosen({ commands: { flip: { run: ["true"] } } });
    noteOwnRecord(join(folder, "runs/own"), named.environment);
    await requireMayRun({ ...named, record: join(folder, "runs/own") });
    await assert.rejects(
      requireMayRun({ ...named, record: join(folder, "runs/brought") }),
      /runs\/brought chooses the environment/,
    );
  });

  it("is not reached with --yes just because a suite names it", async () => {
    for (const says of [
      { aws: { region: "eu-west-1", accountId: "123456789012" } },
      { events: { nats: { servers: "127.0.0.1:1" } } },
      { reach: { local: {} } },
    ]) {
      await assert.rejects(
        requireMayRun({ ...(await chosen(says)), by: "suite.yaml", yes: true, words: "--env a=theirs.yaml" }),
        /With --yes nobody is asked, so name it yourself: --env a=theirs\.yaml$/,
      );
    }
  });
});
