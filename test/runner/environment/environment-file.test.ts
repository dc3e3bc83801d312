import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { mkdir, symlink, writeFile } from "node:fs/promises";
import { homedir } from "node:os";
import { join } from "node:path";
import { etcdSchema } from "../../../runner/environment/connection-settings.ts";
import { parseEnvironment, readEnvironment } from "../../../runner/environment/environment-file.ts";
import { isCluster } from "../../../runner/platform/etcd/failure.ts";
import { maskSecrets } from "../../../runner/environment/environment-values.ts";
import { createMask } from "../../../runner/core/mask.ts";
import { scratchFolder } from "../scratch.ts";

const good = `name: staging
aws: { region: eu-west-1, accountId: '123456789012' }
etcd:
  endpoints: [ 'https://peer-1.example.com:2379' ]
  clusterId: cafe01
roles: { etcd: { role: '*.etcd3' } }
`;

const sources = (variables: Record<string, string> = {}) => ({ variables, mask: createMask() });
const parse = (text: string, variables: Record<string, string> = {}, file = "staging.yaml") =>
  parseEnvironment(text, file, sources(variables));

/** With these lines appended to its etcd section. */
const withEtcd = (...lines: string[]): string =>
  good.replace("clusterId: cafe01", () => ["clusterId: cafe01", ...lines].join("\n  "));
const password = (value: string): string => withEtcd(`password: ${value}`);
const refused = (says: RegExp) => (error: Error & { exitCode?: number }) => {
  assert.match(error.message, says);
  assert.equal(error.exitCode, 2);
  return true;
};

describe("an environment file", () => {
  it("is read with its defaults", async () => {
    const environment = await parse(good);
    assert.equal(environment.protected, false);
    assert.equal(environment.etcd?.prefix, "firedrill/");
    assert.deepEqual(environment.limits, {});
  });

  it("may have CR line endings, without a comment hiding the next line", async () => {
    const file = join(scratchFolder(), "staging.yaml");
    await writeFile(file, good.replace("roles:", "# by hand\rprotected: true\rroles:"));
    assert.equal((await readEnvironment(file, sources())).protected, true);
  });

  it("lists a thousand machines with full names and tags", async () => {
    const names = Array.from(
      { length: 1_000 },
      (_, index) => `ledger-worker-${index}.rack-12.row-3.fra2.${"datacentre.".repeat(4)}example.com`,
    );
    const machines = names.map(
      (name) =>
        `  - { name: ${name}, zone: fra2, roles: [web], tags: { team: payments platform and ledger, managed-by: terraform-enterprise-workspace-${name} } }\n`,
    );
    const environment = await parse(`${good}machines:\n${machines.join("")}`);
    assert.deepEqual(
      environment.machines?.map(({ name }) => name),
      names,
    );
  });

  it("names approvers in a file next to it, which no variable can change", async () => {
    const { requireApproval } = await parse(
      `${good}requireApproval: { signers: allowed_signers }\n`,
      {},
      "/etc/firedrill/staging.yaml",
    );
    assert.deepEqual(requireApproval, { signers: "/etc/firedrill/allowed_signers", validHours: 24 });
    await assert.rejects(
      parse(`${good}requireApproval: { signers: '\${env:SIGNERS}' }\n`, { SIGNERS: "x" }),
      refused(/requireApproval\.signers is \$\{env:SIGNERS\}; give a literal value/),
    );
  });

  const wrong: [name: string, text: string, says: RegExp][] = [
    [
      "an approval that is neither demanded nor not",
      `${good}requireApproval: maybe\n`,
      /requireApproval .*give true, or a map with signers, signatures, validHours, drillDays and folder/,
    ],
    [
      "an unknown key",
      good.replace("protected", "x").concat("protcted: true\n"),
      /^staging\.yaml:7:1 protcted is not known here; .*protected/,
    ],
    [
      "a number for an account",
      good.replace("'123456789012'", "123456789012"),
      /^staging\.yaml:2:\d+ aws\.accountId is 123456789012; give a string: put it in quotes/,
    ],
    ["a short account", good.replace("123456789012", "1234"), /aws\.accountId is "1234"; give the twelve digits/],
    [
      "a wrong cluster id",
      good.replace("cafe01", "xyz"),
      /^staging\.yaml:5:\d+ etcd\.clusterId is "xyz"; give the id that etcdctl prints/,
    ],
    [
      "an endpoint that is none",
      good.replace("https://peer-1.example.com:2379", "peer-1"),
      /^staging\.yaml:4:\d+ etcd\.endpoints\[0\] is "peer-1"/,
    ],
    [
      "an endpoint with a scheme that is not spoken",
      good.replace("https://", "unix://"),
      /^staging\.yaml:4:\d+ etcd\.endpoints\[0\] is "unix:.*give http:\/\/, https:\/\/, or just the address/,
    ],
    [
      "an endpoint without a port",
      good.replace("https://peer-1.example.com:2379", "peer-1.example.com"),
      /etcd\.endpoints\[0\] is "peer-1\.example\.com"; give host and port/,
    ],
    [
      "a cluster id that is a number",
      good.replace("cafe01", "14841639068965178418"),
      /etcd\.clusterId is .*give a string: put it in quotes/,
    ],
    ["a missing name", good.replace("name: staging\n", ""), /^staging\.yaml:1:1 name is missing/],
    [
      "a user in an address",
      good.replace("https://peer", "https://root:canary@peer"),
      /^staging\.yaml:4:\d+ etcd\.endpoints\[0\] contains a user or a password/,
    ],
    ["nothing in it", "", /^staging\.yaml:1:1 the environment is empty/],
    [
      "a wall with nothing behind it",
      `${good}walls: { vault: { from: { role: web }, ports: 22 } }\n`,
      /walls\.vault .*give to, such as \{ role: vault \}, or hosts/,
    ],
    ["no mapping", "- a\n", /^staging\.yaml:1:1 the environment is not a mapping/],
    ["no YAML", "name: [", /^staging\.yaml:1:\d+ /],
  ];
  for (const [name, text, says] of wrong) {
    it(`with ${name} is rejected with its position`, () => assert.rejects(parse(text), refused(says)));
  }

  const spellings: [endpoints: string, tls: string, taken: string[]][] = [
    ["['http://a:2379', 'https://b:2379/']", "", ["http://a:2379", "https://b:2379/"]],
    ["a:2379", "", ["http://a:2379"]],
    ["'a:2379, [::1]:2379'", "tls: { ca: ca.pem }", ["https://a:2379", "https://[::1]:2379"]],
    ["['10.0.0.1:2379,http://10.0.0.2:2379']", "tls: {}", ["https://10.0.0.1:2379", "http://10.0.0.2:2379"]],
  ];
  for (const [endpoints, tls, taken] of spellings) {
    it(`takes the endpoints ${endpoints} ${tls && "with TLS "}as etcdctl does`, async () => {
      assert.deepEqual(
        (await parse(withEtcd(tls).replace("[ 'https://peer-1.example.com:2379' ]", () => endpoints))).etcd?.endpoints,
        taken,
      );
    });
  }

  it("reports only the first of many wrong endpoints in one string", () => {
    const endpoints = ["peer-1:2379", `peer-2:2379,unix://etcd${",peer".repeat(10_000)}`];
    assert.deepEqual(
      etcdSchema
        .safeParse({ endpoints, clusterId: "cafe01" })
        .error?.issues.map(({ path, message }) => [path, message]),
      [[["endpoints", 1], "unix:// is not supported; give http://, https://, or just the address"]],
    );
  });

  it("accepts a cluster id in every form that etcdctl prints", async () => {
    for (const id of ["cdf818194e3a8c32", "CDF818194E3A8C32", "0xcdf818194e3a8c32", "14841639068965178418"]) {
      assert.equal((await parse(good.replace("cafe01", `'${id}'`))).etcd?.clusterId, "cdf818194e3a8c32");
    }
    // Digits alone may be decimal or hex: the cluster decides.
    for (const told of ["1234567890123456", BigInt("1234567890123456").toString(16)])
      assert.ok(isCluster("1234567890123456", told));
    assert.ok(!isCluster("1234567890123456", "cafe") && !isCluster("cafe", "") && !isCluster("cafe", undefined));
  });

  it("reports all its problems at once", async () => {
    const text = good.replace("cafe01", "xyz").replace("eu-west-1,", "eu-west-1, zone: a,");
    await assert.rejects(parse(text), (error: Error) => error.message.split("\n").length === 2);
  });

  it("resolves paths from its own folder, or from home", async () => {
    const text = `${withEtcd("tls: { ca: certs/ca.pem, cert: /etc/client.pem, key: ~/key.pem }")}kubernetes: { kubeconfig: ../kubeconfig, context: c }\n`;
    const { etcd, kubernetes } = await parse(text, {}, "/work/environments/staging.yaml");
    assert.deepEqual(etcd?.tls, {
      ca: "/work/environments/certs/ca.pem",
      cert: "/etc/client.pem",
      key: join(homedir(), "key.pem"),
    });
    assert.equal(kubernetes?.kubeconfig, "/work/kubeconfig");
    const several = await parse(
      'name: x\nkubernetes: { kubeconfig: "${env:KUBECONFIG}", context: c }\n',
      { KUBECONFIG: "staging:~/.kube/config:" },
      "/work/environment.yaml",
    );
    assert.equal(several.kubernetes?.kubeconfig, `/work/staging:${join(homedir(), ".kube/config")}`);
  });

  it("runs commands in its own folder, wherever firedrill was started", async () => {
    const text =
      "name: x\ncommands: { a: { run: [./a.sh, './b', $names], undo: [kubectl, get] }, b: { run: [/bin/b], folder: ~/b } }\n";
    const { commands } = await parse(text, {}, "/work/environments/staging.yaml");
    assert.deepEqual(commands, {
      a: {
        folder: "/work/environments",
        run: ["/work/environments/a.sh", "./b", "$names"],
        undo: ["kubectl", "get"],
        timeout: 60_000,
      },
      b: { folder: join(homedir(), "b"), run: ["/bin/b"], timeout: 60_000 },
    });
    await assert.rejects(
      parse("name: x\ncommands: { a: { run: [sh, -c, 'reboot $names'] } }\n"),
      refused(/commands\.a\.run\[2\] is "reboot \$names"; give \$names or \$ids as an argument of its own/),
    );
    await assert.rejects(
      parse("name: x\ncommands: { a: { run: [a, $ids], hits: { role: etcd } } }\n"),
      refused(/commands\.a\.hits .*remove hits/),
    );
  });

  it("is recorded without its secrets", async () => {
    const text = withEtcd("username: root", "password: canary-3").replace(
      "'123456789012' }",
      "'123456789012', credentials: { accessKeyId: AKIA, secretAccessKey: canary-1, sessionToken: canary-2 } }",
    );
    const written = JSON.stringify(
      maskSecrets(
        await parse(
          `${text}prometheus: { url: "http://prometheus:9090", token: canary-4 }\ndatadog: { url: "https://x", apiKey: canary-8, appKey: canary-9 }\nnotify: { webhooks: { ops: { url: 'https://x', secret: canary-5-is-long-enough } }, slack: { room: { url: 'https://x', token: canary-6 } } }\nopentelemetry: { endpoint: 'https://x', headers: { authorization: canary-7 } }\n`,
        ),
      ),
    );
    assert.doesNotMatch(written, /canary/);
    assert.match(written, /AKIA/);
  });
});

describe("a reference in an environment file", () => {
  const folder = scratchFolder();
  before(async () => {
    await mkdir(join(folder, "secrets", "..data"), { recursive: true });
    await writeFile(join(folder, "secrets", "..data", "password"), "from-a-file\n");
    // As Kubernetes mounts a secret.
    await symlink("..data/password", join(folder, "secrets", "password"));
    await writeFile(join(folder, "empty"), "\n");
    await writeFile(join(folder, "large"), "x".repeat(100_000));
    await writeFile(join(folder, "binary"), Buffer.from([0xff, 0xfe, 0x00]));
    execFileSync("mkfifo", [join(folder, "pipe")]);
  });

  const inFolder = (text: string, variables: Record<string, string> = {}) =>
    parse(text, variables, join(folder, "staging.yaml"));

  it("is read from a variable or a file, and masked from then on", async () => {
    const { variables, mask } = sources({ ETCD_USER: "drill-master", KUBE: "kubes/staging" });
    const text = `${withEtcd("username: '${env:ETCD_USER}'", "password: ${file:secrets/password}")}kubernetes: { kubeconfig: '\${env:KUBE}', context: c }\n`;
    const { etcd, kubernetes } = await parseEnvironment(text, join(folder, "staging.yaml"), { variables, mask });
    assert.deepEqual(
      [etcd?.username, etcd?.password, kubernetes?.kubeconfig],
      ["drill-master", "from-a-file", join(folder, "kubes/staging")],
    );
    assert.equal(mask.text("drill-master has from-a-file"), "${env:ETCD_USER} has ${file:secrets/password}");
    assert.equal(
      mask.text(`${folder}/kubes/staging is not a kubeconfig`),
      `${folder}/\${env:KUBE} is not a kubeconfig`,
    );
  });

  it("may be the token for Prometheus", async () => {
    const { variables, mask } = sources({ PROM: "eyJh.bGci-Oi_J9~+/==" });
    for (const [token, is] of [
      ["${env:PROM}", "eyJh.bGci-Oi_J9~+/=="],
      ["${file:secrets/password}", "from-a-file"],
    ] as const) {
      const { prometheus } = await parseEnvironment(
        `${good}prometheus: { url: "http://prometheus:9090", token: "${token}" }\n`,
        join(folder, "staging.yaml"),
        { variables, mask },
      );
      assert.equal(prometheus?.token, is);
      assert.equal(mask.text(`authorization: Bearer ${is}`), `authorization: Bearer ${token}`);
    }
  });

  it("is literal if it begins with two dollar signs", async () => {
    assert.equal((await parse(password("$${env:X}"))).etcd?.password, "${env:X}");
    assert.equal((await parse(password("$ecret"))).etcd?.password, "$ecret");
  });

  const wrong: [name: string, text: string, says: RegExp][] = [
    [
      "a variable that is not set",
      password("${env:NOT_SET}"),
      /staging\.yaml:6:13 etcd\.password is \$\{env:NOT_SET\}, but the variable NOT_SET is not set; set it, or name another variable$/,
    ],
    ["a variable that every object has", password("${env:constructor}"), /the variable constructor is not set/],
    ["an empty variable", password("${env:EMPTY}"), /the variable EMPTY is empty$/],
    [
      "a short secret",
      password("${env:SHORT}"),
      /staging\.yaml:6:13 etcd\.password has fewer than 4 characters: such a short secret can't be kept out/,
    ],
    ["a short secret that is written out", password("abc"), /etcd\.password has fewer than 4 characters/],
    [
      "a secret that is one of our own words",
      password("${env:WORD}"),
      /etcd\.password is one of firedrill's own words/,
    ],
    ["a secret that is a part of a name", password("stag"), /^[^:]*:1:7 name contains one of this file's secrets/],
    [
      "a name that hangs on the shell",
      good.replace("name: staging", "name: '${env:CANARY}'"),
      /staging\.yaml:1:7 name is \$\{env:CANARY\}; give a literal value: the identity of the platform must not depend/,
    ],
    [
      "a Grafana without a name",
      `${good}\nnotify: { grafana: { url: 'https://grafana.example.com', token: '\${env:CANARY}' } }\n`,
      /notify\.grafana\.url .*give each Grafana a name.*\n.*token is \$\{env:CANARY\}, but no setting there takes/,
    ],
    [
      "an account that hangs on the shell",
      good.replace("'123456789012'", "'${env:CANARY}'"),
      /staging\.yaml:2:\d+ aws\.accountId is \$\{env:CANARY\}; give a literal value/,
    ],
    [
      "an address that comes from a file",
      good.replace("https://peer-1.example.com:2379", "${file:empty}"),
      /etcd\.endpoints\[0\] is \$\{file:empty\}; give a literal value/,
    ],
    [
      "a token with a space",
      `${good}prometheus: { url: "http://p:9090", token: "Bearer canary" }\n`,
      /prometheus\.token is a string that is not shown; give a bearer token: letters, digits and/,
    ],
    [
      "a short secret of a webhook",
      `${good}notify: { webhooks: { ops: { url: 'https://x.example.com/', secret: canary } } }\n`,
      /notify\.webhooks\.ops\.secret is a string that is not shown; give at least 16 characters/,
    ],
    [
      "a receiver that comes from a variable",
      `${good}notify: { slack: { room: { url: '${"$"}{env:CANARY}' } } }\n`,
      /notify\.slack\.room\.url is \$\{env:CANARY\}; give a literal value/,
    ],
    [
      "a password in the address of a receiver",
      `${good}notify: { webhooks: { ops: { url: 'https://u:canary@x.example.com/', secret: '${"$"}{env:LONG}' } } }\n`,
      /notify\.webhooks\.ops\.url contains a user or a password; give only the address/,
    ],
    [
      "a token that leads elsewhere",
      `${good}notify: { slack: { room: { url: 'https://x.example.com/', token: ../canary } } }\n`,
      /notify\.slack\.room\.token is a string that is not shown; give the last part/,
    ],
    [
      "half a reference",
      password("${env:A}b"),
      /etcd\.password begins with \$\{; give \$\{env:NAME\} or \$\{file:path\} as the whole value/,
    ],
    ["a reference to something else", password("${sh:id}"), /etcd\.password begins with \$\{; give/],
    [
      "a file that is not there",
      password("${file:nothing}"),
      /etcd\.password is \$\{file:nothing\}, but that file can't be read: ENOENT: no such file$/,
    ],
    ["an empty file", password("${file:empty}"), /that file is empty$/],
    ["a large file", password("${file:large}"), /that file has more than 65536 bytes/],
    ["a file that is not a text", password("${file:binary}"), /that file is not UTF-8 text; save it as UTF-8$/],
    ["a folder", password("${file:secrets}"), /that file is a folder; give a file$/],
    ["a pipe", password("${file:pipe}"), /that file is a pipe or a device; give a file$/],
    ["a device that never ends", password("${file:/dev/zero}"), /that file is a pipe or a device; give a file$/],
    [
      "a number for a secret",
      password("31415926"),
      /staging\.yaml:6:13 etcd\.password is a number that is not shown; give a string: put it in quotes$/,
    ],
    ["a secret with keys", password("{ canary: 1 }"), /etcd\.password is a mapping; give a string$/],
    [
      "a secret that looks like an alias",
      password("*canary"),
      /staging\.yaml:6:13 etcd\.password is an alias; write the value out, in quotes where it begins with \*/,
    ],
    [
      "a secret that looks like a tag",
      password("!canary"),
      /staging\.yaml:6:13 the environment is not valid YAML: tags are not allowed; a string that begins with ! must be quoted/,
    ],
    [
      "a secret with a wrong escape",
      withEtcd(String.raw`password: "\canary"`),
      /a backslash in double quotes begins an escape that YAML does not have/,
    ],
    [
      "a secret behind a quote too many",
      password("'a' canary"),
      /staging\.yaml:6:\d+ the environment is not valid YAML: this has no meaning here/,
    ],
  ];
  for (const [name, text, says] of wrong) {
    it(`is rejected with its position, and never printed: ${name}`, async () => {
      const variables = {
        EMPTY: " ",
        SHORT: "abc",
        WORD: "undone",
        LONG: "long-enough-to-sign-with",
        CANARY: "canary-of-the-shell",
      };
      await assert.rejects(inFolder(text, variables), (error: Error) => {
        refused(says)(error);
        assert.doesNotMatch(error.message.replaceAll(/\$\{\w+:[^}]*\}/g, "").replaceAll(folder, ""), /canary|31415926/);
        return true;
      });
    });
  }

  it("is not resolved if the environment doesn't come from a file", async () => {
    for (const [path, says] of [
      [folder, /is a folder; give a file/],
      [join(folder, "pipe"), /is a pipe or a device/],
      ["/dev/zero", /is a pipe or a device/],
      [join(folder, "none"), /can't be read: ENOENT/],
    ] as const) {
      await assert.rejects(readEnvironment(path, sources()), refused(says));
    }
  });
});
