import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { chmod, mkdir, readFile, writeFile } from "node:fs/promises";
import { delimiter, join } from "node:path";
import { stringify } from "yaml";
import type { Environment } from "../../../../runner/environment/environment.ts";
import { readKubeconfig } from "../../../../runner/platform/kubernetes/kubeconfig.ts";
import {
  connectTo,
  failure,
  listPods,
  startKubernetesServer,
  type Asked,
  type KubernetesServer,
  type Said,
} from "./server.ts";
import { scratchFolder } from "../../scratch.ts";
import { kubectl } from "../../../../runner/platform/index.ts";

/** All requests go to a server that records their credentials. */
describe("a kubeconfig", () => {
  let server: KubernetesServer;
  let folder: string;
  let answer: (asked: Asked) => Said;
  const yes = (): Said => ({ status: 200, body: { metadata: {} } });

  before(async () => {
    server = await startKubernetesServer((asked) => answer(asked));
  });
  after(() => server.close());
  beforeEach(() => {
    folder = scratchFolder();
    answer = yes;
    server.asked.length = 0;
  });

  const file = async (name: string, text: string): Promise<string> => {
    const path = join(folder, name);
    await mkdir(join(path, ".."), { recursive: true });
    await writeFile(path, text);
    return path;
  };
  const configOf = (user: object, cluster: object = {}): object => ({
    clusters: [{ name: "c", cluster: { server: server.url, "insecure-skip-tls-verify": true, ...cluster } }],
    users: [{ name: "u", user }],
    contexts: [{ name: "lab", context: { cluster: "c", user: "u" } }],
  });
  const write = (user: object, cluster?: object): Promise<string> => file("config", stringify(configOf(user, cluster)));
  /** Sends `times` requests, and returns the tokens that the server saw. */
  const tokensShown = async (kubeconfig: string, times = 1): Promise<string[]> => {
    const connection = await connectTo(kubeconfig);
    try {
      for (let n = 0; n < times; n += 1) await connection.request(listPods);
    } finally {
      await connection.close();
    }
    return server.asked.map(({ token }) => token.replace("Bearer ", ""));
  };

  it("takes the current context from the first file that has one, however it is written", async () => {
    const none = await file(
      "none",
      'current-context: ""\nusers:\n- name: u\n  user: { token: "current-context: theirs" }\n',
    );
    const json = await file(
      "json",
      JSON.stringify({
        users: [{ name: "current-context", user: { token: '"current-context": "theirs"' } }],
        "current-context": 'kind "one"',
      }),
    );
    const yaml = await file("yaml", "'current-context': kind-two # mine\n");
    const current = async (...files: string[]): Promise<string | undefined> =>
      (await readKubeconfig(files.join(delimiter))).currentContext;
    assert.deepEqual(await Promise.all([current(none), current(json), current(yaml), current(none, yaml, json)]), [
      undefined,
      'kind "one"',
      "kind-two",
      "kind-two",
    ]);
  });

  describe("that is invalid is rejected with file, line and key", () => {
    const certificate = { "client-certificate-data": Buffer.from("-----BEGIN CERTIFICATE-----").toString("base64") };
    const users: [name: string, user: object, says: RegExp][] = [
      [
        "a password that is a number",
        { username: "admin", password: 1234567890 },
        /config:\d+: users\[u\]\.user\.password is read as a number, but has to be a string: put it in quotes$/,
      ],
      ["a token that is a truth value", { token: true }, /users\[u\]\.user\.token is read as a boolean/],
      [
        "a certificate without its key",
        certificate,
        /users\[u\]\.user\.client-key is missing for the client certificate/,
      ],
      [
        "a key that is not there",
        { ...certificate, "client-key": "nowhere.pem" },
        /client-key is \/.*\/nowhere\.pem, which can't be read/,
      ],
      [
        "a certificate that is no base64",
        { "client-certificate-data": "no!", "client-key-data": "no!" },
        /client-certificate-data is not the base64 of a PEM file$/,
      ],
      [
        "a plugin without a command",
        { exec: { apiVersion: "client.authentication.k8s.io/v1" } },
        /users\[u\]\.user\.exec\.command is missing/,
      ],
      [
        "a plugin of another version",
        { exec: { command: "x", apiVersion: "client.authentication.k8s.io/v9" } },
        /exec\.apiVersion is client\.authentication\.k8s\.io\/v9; give/,
      ],
      [
        "a mode of a plugin that is none",
        { exec: { command: "x", interactiveMode: "Perhaps" } },
        /interactiveMode is Perhaps; give one of Never, IfAvailable, Always$/,
      ],
      [
        "a plugin beside a provider",
        { exec: { command: "x" }, "auth-provider": { name: "oidc" } },
        /auth-provider is set together with exec/,
      ],
      [
        "a provider that nobody knows",
        { "auth-provider": { name: "acme" } },
        /auth-provider\.name acme: is not known; use exec with a credential plugin/,
      ],
      ["groups without a user", { token: "not-a-token", "as-groups": ["admins"] }, /as-groups is set without as/],
      [
        "several groups",
        { token: "not-a-token", as: "jane", "as-groups": ["a", "b"] },
        /as-groups names several groups/,
      ],
    ];
    for (const [name, user, says] of users)
      it(name, async () => assert.rejects(connectTo(await write(user)), { exitCode: 2, message: says }));

    const clusters: [name: string, cluster: object, says: RegExp][] = [
      [
        "a truth value in quotes",
        { "insecure-skip-tls-verify": "true" },
        /clusters\[c\]\.cluster\.insecure-skip-tls-verify has to be true or false, without quotes$/,
      ],
      ["a server that is none", { server: "ftp://example.com" }, /clusters\[c\]\.cluster\.server is not an address/],
      [
        "a server without TLS that is not said to be meant",
        { server: "http://example.com", "insecure-skip-tls-verify": false },
        /server does not use TLS \(http:\/\/example\.com\)/,
      ],
      ["a proxy that is none", { "proxy-url": "ftp://example.com" }, /proxy-url is not a usable proxy/],
      [
        "an authority that is not there",
        { "certificate-authority": "ca.crt" },
        /certificate-authority is \/.*\/ca\.crt, which can't be read/,
      ],
    ];
    for (const [name, cluster, says] of clusters)
      it(name, async () => assert.rejects(connectTo(await write({}, cluster)), { exitCode: 2, message: says }));

    it("a file that is not YAML, without quoting it", async () => {
      await assert.rejects(connectTo(await file("config", 'users:\n  - token: "secret\n')), (error: Error) =>
        /config is not a kubeconfig: line \d+ is not YAML$/.test(error.message),
      );
    });
  });

  describe("with OpenID Connect", () => {
    const tokenUntil = (second: number): string =>
      ["{}", JSON.stringify({ exp: second }), "s"].map((part) => Buffer.from(part).toString("base64url")).join(".");
    const provider = (config: object): object => ({
      "auth-provider": {
        name: "oidc",
        config: { "idp-issuer-url": server.url, "client-id": "kubernetes", "refresh-token": "once", ...config },
      },
    });

    it("sends its id-token", async () => {
      const token = tokenUntil(32_503_680_000);
      assert.deepEqual(await tokensShown(await write(provider({ "id-token": token }))), [token]);
    });

    it("leaves renewal to kubectl, which stores the new token", async () => {
      await assert.rejects(connectTo(await write(provider({ "id-token": tokenUntil(1) }))), {
        exitCode: 2,
        message:
          /config:\d+: users\[u\]\.user\.auth-provider\.config has an id-token that has expired; any kubectl command with this context renews it$/,
      });
      await assert.rejects(
        connectTo(await write(provider({}))),
        /auth-provider\.config has no id-token; any kubectl command with this context renews it/,
      );
      assert.equal(server.asked.length, 0);
    });
  });

  it("uses a legacy provider's token, though kubectl no longer does", async () => {
    const provider = { name: "gcp", config: { "access-token": "token-of-gcp", expiry: "2999-01-01T00:00:00Z" } };
    assert.deepEqual(await tokensShown(await write({ "auth-provider": provider })), ["token-of-gcp"]);
  });

  it("refreshes a legacy provider's token with its command", async () => {
    const config = {
      "cmd-path": "echo",
      "cmd-args": `'{ "token": "refreshed-token", "expiry": "2999-01-01T00:00:00Z" }'`,
      "token-key": "{.token}",
      "expiry-key": "{.expiry}",
    };
    assert.deepEqual(await tokensShown(await write({ "auth-provider": { name: "gcp", config } })), ["refreshed-token"]);
  });

  it("replaces a legacy provider's expired token, from where gcloud prints it", async () => {
    const config = {
      "access-token": "expired-token",
      expiry: "2020-01-01T00:00:00Z",
      "cmd-path": "echo",
      "cmd-args": `'{ "credential": { "access_token": "new-token", "token_expiry": "2999-01-01T00:00:00Z" } }'`,
      "token-key": "{.credential.access_token}",
      "expiry-key": "{.credential.token_expiry}",
    };
    assert.deepEqual(await tokensShown(await write({ "auth-provider": { name: "gcp", config } })), ["new-token"]);
  });

  describe("with a legacy provider's command", () => {
    const withScript = async (script: string, config: object): Promise<string> => {
      const path = await file("token.sh", `#!/bin/sh\n${script}\n`);
      await chmod(path, 0o755);
      return write({ "auth-provider": { name: "gcp", config: { "cmd-path": path, ...config } } });
    };
    const countsArguments = `echo '{ "access_token": "token-of-'$#'-arguments" }'`;

    it("gives it no input to wait for, and no argument for an empty cmd-args", async () => {
      const kubeconfig = await withScript(`cat\n${countsArguments}`, { "cmd-args": null });
      assert.deepEqual(await tokensShown(kubeconfig), ["token-of-0-arguments"]);
    });

    it("renews a token whose expiry can't be read", async () => {
      const kubeconfig = await withScript(countsArguments, { "access-token": "old-token", expiry: "soon" });
      assert.deepEqual(await tokensShown(kubeconfig), ["token-of-0-arguments"]);
    });

    it("keeps a secret argument out of the error when it fails", async () => {
      const kubeconfig = await withScript('echo "no login with $1" >&2; exit 1', {
        "cmd-args": "--password=not-a-password",
      });
      await assert.rejects(tokensShown(kubeconfig), ({ message }: Error) => {
        assert.match(message, /gave no credentials: no login with --password=/);
        assert.doesNotMatch(message, /not-a-password/);
        return true;
      });
    });
  });

  it("names the replacement plugin when a legacy provider's token has expired", async () => {
    const cases: [name: string, config: object | undefined, plugin: RegExp][] = [
      ["gcp", { "access-token": "token-of-gcp", expiry: "2020-01-01T00:00:00Z" }, /gke-gcloud-auth-plugin/],
      ["gcp", undefined, /gke-gcloud-auth-plugin/],
      ["azure", { "access-token": "token-of-azure", "expires-on": "1577836800" }, /kubelogin/],
    ];
    for (const [name, config, plugin] of cases) {
      await assert.rejects(
        connectTo(await write({ "auth-provider": { name, config } })),
        (error: Error) =>
          /config:\d+: users\[u\]\.user\.auth-provider\.name is \w+, which has moved into a plugin/.test(
            error.message,
          ) && plugin.test(error.message),
      );
    }
  });

  describe("in several files, as KUBECONFIG lists them", () => {
    it("is merged: the first file with a name wins, and missing files are skipped", async () => {
      const first = await file("first", stringify({ users: [{ name: "u", user: { token: "token-of-first" } }] }));
      const second = await file("second", stringify(configOf({ token: "token-of-second", as: "nobody" })));
      assert.deepEqual(await tokensShown([first, join(folder, "gone"), second].join(delimiter)), ["token-of-first"]);
    });

    it("is passed to kubectl in the variable, as its option takes only one file", () => {
      const environment = (kubeconfig: string) => ({ kubernetes: { kubeconfig, context: "c" } }) as Environment;
      assert.equal(kubectl(environment("/a"), "get", "pods"), "kubectl --kubeconfig /a --context c get pods");
      assert.equal(kubectl(environment("/a:/b"), "get", "pods"), "KUBECONFIG=/a:/b kubectl --context c get pods");
    });

    it("is rejected if none exists", () =>
      assert.rejects(connectTo(["/nowhere/a", "/nowhere/b"].join(delimiter)), /none of the kubeconfigs .* exists/));
  });

  describe("with a token in a file", () => {
    it("prefers that file, relative to the kubeconfig, to the inline token", async () => {
      await file("tokens/now", "token-in-file\n");
      assert.deepEqual(await tokensShown(await write({ token: "written-token", tokenFile: "tokens/now" })), [
        "token-in-file",
      ]);
    });

    it("uses the inline token while the file is missing", async () => {
      assert.deepEqual(await tokensShown(await write({ token: "written-token", tokenFile: "tokens/gone" })), [
        "written-token",
      ]);
    });

    it("rereads the file when the server rejects the token", async () => {
      await file("token", "first-token");
      const kubeconfig = await write({ tokenFile: "token" });
      answer = ({ token }) => {
        if (token === "Bearer second-token") return yes();
        writeFileSync(join(folder, "token"), "second-token");
        return { status: 401, body: {} };
      };
      assert.deepEqual(await tokensShown(kubeconfig, 2), ["first-token", "second-token", "second-token"]);
    });
  });

  describe("with a plugin", () => {
    /** A plugin that returns `token-1`, `token-2` and so on, and records its input. */
    const plugin = async (name: string, status = ""): Promise<void> => {
      const answered = `{"apiVersion":"client.authentication.k8s.io/v1","kind":"ExecCredential","status":{"token":"token-'$(wc -l < ${folder}/runs | tr -d ' ')'"${status}}}`;
      await chmod(
        await file(name, `#!/bin/sh\necho "$LOGIN $1 $KUBERNETES_EXEC_INFO" >> ${folder}/runs\necho '${answered}'\n`),
        0o755,
      );
    };
    const exec = {
      apiVersion: "client.authentication.k8s.io/v1",
      interactiveMode: "IfAvailable",
      command: "./bin/plugin",
      args: ["get"],
      env: [{ name: "LOGIN", value: "as-jane" }],
    };
    const runs = async (): Promise<string[]> => (await readFile(join(folder, "runs"), "utf8")).trim().split("\n");

    it("runs it once, in the kubeconfig's folder, with the input that it asks for", async () => {
      await plugin("bin/plugin");
      const extensions = [{ name: "client.authentication.k8s.io/exec", extension: { audience: "drills" } }];
      assert.deepEqual(
        await tokensShown(await write({ exec: { ...exec, provideClusterInfo: true } }, { extensions }), 3),
        ["token-1", "token-1", "token-1"],
      );
      const [run, ...more] = await runs();
      assert.deepEqual(more, []);
      const [, login, info] = /^(\S+ \S+) (.*)$/.exec(run!)!;
      assert.equal(login, "as-jane get");
      assert.deepEqual(JSON.parse(info!), {
        kind: "ExecCredential",
        apiVersion: exec.apiVersion,
        spec: {
          interactive: process.stdin.isTTY === true,
          cluster: { server: server.url, "insecure-skip-tls-verify": true, config: { audience: "drills" } },
        },
      });
    });

    it("runs it again when the server rejects the token, and retries once", async () => {
      await plugin("bin/plugin");
      answer = ({ token }) => (token === "Bearer token-1" ? failure(401, "Unauthorized", "Unauthorized") : yes());
      assert.deepEqual(await tokensShown(await write({ exec }), 2), ["token-1", "token-2", "token-2"]);
    });

    it("gives up when the server rejects every token", async () => {
      await plugin("bin/plugin");
      answer = () => failure(401, "Unauthorized", "Unauthorized");
      const connection = await connectTo(await write({ exec }));
      for (let n = 0; n < 5; n += 1)
        await assert.rejects(connection.request(listPods), {
          status: 401,
        });
      await connection.close();
      assert.equal((await runs()).length, 2);
    });

    it("doesn't run it if there is a token", async () => {
      assert.deepEqual(await tokensShown(await write({ exec, token: "written-token" })), ["written-token"]);
    });

    it("says where to get a missing plugin", async () => {
      const connection = await connectTo(await write({ exec: { ...exec, installHint: "get it from example.com" } }));
      await assert.rejects(
        connection.request(listPods),
        /exec plugin \/.*\/bin\/plugin gave no credentials: .*\/bin\/plugin was not found: get it from example\.com/,
      );
      await connection.close();
    });
  });

  for (const [how, login] of Object.entries({
    "a token": { token: "not-a-token" },
    "the gcp auth provider": { "auth-provider": { name: "gcp", config: { "access-token": "not-a-token" } } },
    "the azure auth provider": { "auth-provider": { name: "azure", config: { "access-token": "not-a-token" } } },
  }))
    it(`impersonates another user with all its attributes, logged in by ${how}`, async () => {
      let headers: Record<string, unknown> = {};
      answer = () => (response) => {
        ({ headers } = response.req);
        response.writeHead(200).end('{"kind":"PodList"}');
      };
      const tokens = await tokensShown(
        await write({
          ...login,
          as: "jane",
          "as-uid": "7",
          "as-groups": ["drills"],
          "as-user-extra": { "example.com/why": ["a drill"] },
        }),
      );
      assert.deepEqual(tokens, ["not-a-token"]);
      assert.deepEqual(
        ["user", "uid", "group", "extra-example.com%2fwhy"].map((name) => headers[`impersonate-${name}`]),
        ["jane", "7", "drills", "a drill"],
      );
    });

  it("accepts a context without a user, and self-referencing YAML", async () => {
    const text = `base: &base { server: '${server.url}' }\nclusters: [{ name: c, cluster: { <<: *base, insecure-skip-tls-verify: true } }]\ncontexts: [{ name: lab, context: { cluster: c } }]\n`;
    assert.deepEqual(await tokensShown(await file("config", text)), [""]);
  });
});
