import assert from "node:assert/strict";
import { existsSync, readdirSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { parse, stringify } from "yaml";
import { createMask, realClock } from "../../../../runner/core/index.ts";
import { readEnvironment, snapshotOf } from "../../../../runner/environment/index.ts";
import { parseAwsFiles } from "../../../../runner/platform/aws/index.ts";
import { aimedAt, connect, type World } from "../../../../runner/platform/index.ts";
import { accountOfKey } from "../../../../runner/platform/programs/aws-login.ts";
import { ConfigSnapshot } from "../../../../scenarios/config-snapshot.ts";
import { afterTest, put, tempFolder } from "../../../scratch.ts";
import { startQueryServer } from "../aws/query-server.ts";
import { startKubernetesServer } from "../kubernetes/server.ts";

interface Cluster {
  readonly server: string;
  readonly token?: string;
  readonly namespace?: string;
}

function kubeconfig(current: string, clusters: Readonly<Record<string, Cluster>>): string {
  const each = (entry: (name: string, cluster: Cluster) => object) =>
    Object.entries(clusters).map(([name, cluster]) => ({ name, ...entry(name, cluster) }));
  return stringify({
    "current-context": current,
    contexts: each((name, { namespace }) => ({ context: { cluster: name, user: name, namespace } })),
    clusters: each((_name, { server }) => ({ cluster: { server, "insecure-skip-tls-verify": true } })),
    users: each((_name, { token = "first-token" }) => ({ user: { token } })),
  });
}

const staging = { server: "https://staging.test", namespace: "shop" };
const production = { server: "https://production.test", token: "production-token" };
const session = (key: string): string =>
  `[default]\naws_access_key_id = ${key}\naws_secret_access_key = secret-of-${key}\naws_session_token = session-of-${key}\n`;
/** The first two are of one account. */
const keys = { first: "ASIAY34FZKBOKMUTVV7A", renewed: "ASIAY34FZKBOAAAAAAAA", other: "ASIAQ34FZKBOKMUTVV7A" };

/** A user's shell, with a home of its own. */
function shell(more: NodeJS.ProcessEnv = {}) {
  const home = tempFolder();
  const variables = { PATH: process.env["PATH"], HOME: home, FIREDRILL_RUNTIME_DIR: join(home, "runtime"), ...more };
  const write = (name: string, text: string): string => put(home, name, text);
  async function start(settings: object = {}, saved?: { file: string; snapshot: ConfigSnapshot }) {
    const text = JSON.stringify({ name: "staging", commands: { any: { run: ["true"] } }, ...settings });
    const file = saved?.file ?? write("env.json", text);
    const environment = await readEnvironment(file, { variables, mask: createMask() }, saved?.snapshot);
    const world = connect(environment, { version: "0", clock: realClock, mask: createMask(), variables });
    afterTest(() => world.close());
    await world.programs();
    return Object.assign(world, { file });
  }
  return { home, write, start };
}

async function output(world: World, script: string): Promise<string> {
  let text = "";
  const command = { words: ["sh", "-c", script], folder: "/", timeoutMs: 60_000 };
  await (await world.commands()).run(command, { stdout: (more) => void (text += more) });
  return text;
}

function clusterIn(text: string, named?: string) {
  type Entries = { name: string; [key: string]: unknown }[];
  const config = parse(text) as Record<"contexts" | "clusters" | "users", Entries> & { "current-context": string };
  const find = (kind: "context" | "cluster" | "user", name: string | undefined) =>
    config[`${kind}s`].find((one) => one.name === name)?.[kind] as Record<string, string> | undefined;
  const context = find("context", named ?? config["current-context"]);
  const [cluster, user] = [find("cluster", context?.["cluster"]), find("user", context?.["user"])];
  return context && { server: cluster!["server"], namespace: context["namespace"], token: user!["token"] };
}

/** Where kubectl would go in a command. */
async function clusterOf(world: World, context?: string) {
  return clusterIn(await output(world, 'cat "$KUBECONFIG"'), context);
}

/** The settings that the AWS CLI would use in a command. */
async function profileOf(world: World) {
  const script = 'echo "${AWS_PROFILE:-default}"; cat "$AWS_CONFIG_FILE"; echo ---; cat "$AWS_SHARED_CREDENTIALS_FILE"';
  const [, name, config, credentials] = /^(.*?)\n(.*)---\n(.*)$/s.exec(await output(world, script))!;
  return parseAwsFiles(config!, credentials!).profile.get(name!);
}

describe("the cluster of commands and plugins", () => {
  const asBegun = { ...staging, token: "first-token" };

  async function inStaging() {
    const own = shell();
    own.write(".kube/config", kubeconfig("staging", { staging, production }));
    return { ...own, world: await own.start() };
  }

  for (const [change, text] of Object.entries({
    "the current context is switched": kubeconfig("production", { staging, production }),
    "the context's namespace is switched": kubeconfig("staging", { staging: { ...staging, namespace: "bank" } }),
    "its entries are rewritten for another cluster": kubeconfig("staging", { staging: production }),
    "the kubeconfig is half written": "contexts: [{",
  }))
    it(`stays when ${change}`, async () => {
      const { world, write } = await inStaging();
      write(".kube/config", text);
      assert.deepEqual(await clusterOf(world), asBegun);
    });

  it("stays for a context that a command names", async () => {
    const { world, write } = await inStaging();
    write(".kube/config", kubeconfig("staging", { staging, production: { server: "https://third.test" } }));
    assert.equal((await clusterOf(world, "production"))!.server, production.server);
  });

  it("is reached with a renewed token, also by a program that keeps running", async () => {
    const { world, write } = await inStaging();
    const login = await (await world.programs()).login();
    write(".kube/config", kubeconfig("production", { staging: { ...staging, token: "renewed" }, production }));
    await login.refresh();
    assert.deepEqual(clusterIn(readFileSync(login.variables["KUBECONFIG"]!, "utf8")), { ...staging, token: "renewed" });
    assert.deepEqual(await clusterOf(world), { ...staging, token: "renewed" });
  });

  it("is the run's in another shell of its machine, and no credentials are saved for that", async () => {
    const { world, write } = await inStaging();
    write(".aws/credentials", session(keys.first));
    const saved = tempFolder();
    snapshotOf(world.environment)!.save(saved);
    const other = shell({ KUBECONFIG: put(tempFolder(), "config", kubeconfig("production", { production })) });
    const later = await other.start({}, { file: world.file, snapshot: new ConfigSnapshot(saved) });
    assert.deepEqual(await clusterOf(later), asBegun);
    const files = readdirSync(saved, { recursive: true, encoding: "utf8" }).map((name) => join(saved, name));
    for (const file of files.filter((path) => statSync(path).isFile()))
      assert.doesNotMatch(readFileSync(file, "utf8"), /-token|secret-of|session-of/);
  });

  it("is the run's on another machine, or none if no context there leads to it", async () => {
    const { destination } = await (await inStaging()).world.programs();
    const elsewhere = async (clusters: Record<string, Cluster>): Promise<World> => {
      const other = shell();
      other.write(".kube/config", kubeconfig("production", { production, ...clusters }));
      return aimedAt(await other.start(), destination);
    };
    assert.deepEqual(await clusterOf(await elsewhere({ staging: { server: staging.server } })), asBegun);
    const lacking = await elsewhere({ staging: production });
    assert.equal(await clusterOf(lacking), undefined);
    assert.match((await (await lacking.programs()).withheld()).join(), /context staging .* https:\/\/staging\.test/);
  });

  it("is the environment's, and may move to another address if its uid stays", async () => {
    const serverWith = async (uid: string): Promise<Cluster> => {
      const server = await startKubernetesServer(() => ({
        status: 200,
        body: { apiVersion: "v1", kind: "Namespace", metadata: { name: "kube-system", uid } },
      }));
      afterTest(() => server.close());
      return { server: server.url };
    };
    const [first, moved, other] = [await serverWith("ours"), await serverWith("ours"), await serverWith("theirs")];
    const { write, start } = shell();
    write(".kube/config", kubeconfig("production", { production }));
    const outside = tempFolder();
    const leadTo = (cluster: Cluster): string =>
      put(outside, "named", kubeconfig("production", { production, cluster }));
    const world = await start({ kubernetes: { kubeconfig: leadTo(first), context: "cluster", clusterUid: "ours" } });
    const seen = [];
    for (const cluster of [first, other, moved]) {
      leadTo(cluster);
      seen.push((await clusterOf(world))!.server);
    }
    assert.deepEqual(seen, [first.server, first.server, moved.server]);
  });

  it("comes in a private file, which is gone when the command has ended", async () => {
    const { world } = await inStaging();
    const [mode, path] = (await output(world, 'ls -l "$KUBECONFIG" | cut -c1-10; echo "$KUBECONFIG"')).split("\n");
    assert.deepEqual([mode, existsSync(path!)], ["-rw-------", false]);
  });
});

describe("the AWS account of commands and plugins", () => {
  const role = (account: string): string =>
    `role_arn = arn:aws:iam::${account}:role/drills\nsource_profile = default\n`;

  it("is read from an access key's id", () => {
    assert.deepEqual([accountOfKey(keys.first), accountOfKey("AKIAIOSFODNN7EXAMPLE")], ["609629065308", undefined]);
  });

  it("is reached with renewed keys, but not with those of another account", async () => {
    const { write, start } = shell();
    write(".aws/credentials", session(keys.first));
    const world = await start();
    const seen = [];
    for (const key of [keys.renewed, keys.other]) {
      write(".aws/credentials", session(key));
      seen.push((await profileOf(world))!["aws_access_key_id"]);
    }
    assert.deepEqual(seen, [keys.renewed, keys.renewed]);
  });

  it("stays when the profile gets another account's role, or another region", async () => {
    const { write, start } = shell({ AWS_PROFILE: "team" });
    write(".aws/config", `[profile team]\nregion = eu-west-1\n${role("111111111111")}`);
    const world = await start();
    write(".aws/config", `[profile team]\nregion = us-east-1\n${role("111111111111")}`);
    assert.equal(await output(world, 'printf %s "$AWS_REGION"'), "eu-west-1");
    write(".aws/config", `[profile team]\n${role("222222222222")}`);
    assert.match((await profileOf(world))!["role_arn"]!, /111111111111/);
  });

  it("is the run's on another machine, or none if no profile there is for it", async () => {
    const own = shell({ AWS_PROFILE: "team" });
    own.write(".aws/config", `[profile team]\n${role("111111111111")}`);
    const { destination } = await (await own.start()).programs();
    const elsewhere = async (account: string): Promise<World> => {
      const other = shell({ AWS_PROFILE: "live", AWS_ACCESS_KEY_ID: keys.other });
      other.write(".aws/config", `[profile live]\n${role("222222222222")}[profile team]\n${role(account)}`);
      const world = await aimedAt(await other.start(), destination);
      assert.equal(await output(world, 'printf %s "$AWS_ACCESS_KEY_ID"'), "");
      return world;
    };
    assert.match((await profileOf(await elsewhere("111111111111")))!["role_arn"]!, /111111111111/);
    const lacking = await elsewhere("222222222222");
    assert.equal(await profileOf(lacking), undefined);
    assert.match((await (await lacking.programs()).withheld()).join(), /profile team for account 111111111111/);
  });

  it("is the environment's, whose changed keys are only passed on once STS has confirmed their account", async () => {
    let account = "123456789012";
    const sts = await startQueryServer(() => ({ xml: `<Account>${account}</Account>` }));
    afterTest(() => sts.close());
    const { write, start } = shell({ AWS_PROFILE: "live", AWS_REGION: "us-east-1" });
    const logIn = (key: string): string => write(".aws/credentials", session(key).replace("default", "team"));
    // The SDK reads the files that this process's own variables name.
    const before = process.env["AWS_SHARED_CREDENTIALS_FILE"];
    process.env["AWS_SHARED_CREDENTIALS_FILE"] = logIn("FIRST");
    afterTest(() => {
      if (before === undefined) delete process.env["AWS_SHARED_CREDENTIALS_FILE"];
      else process.env["AWS_SHARED_CREDENTIALS_FILE"] = before;
    });
    const aws = { region: "eu-west-1", accountId: account, profile: "team", endpoint: sts.endpoint };
    const world = await start({ aws });
    assert.equal(await output(world, 'echo "$AWS_PROFILE $AWS_REGION"'), "team eu-west-1\n");
    logIn("RENEWED");
    assert.equal((await profileOf(world))!["aws_access_key_id"], "RENEWED");
    account = "999999999999";
    logIn("OTHER");
    assert.equal((await profileOf(world))!["aws_access_key_id"], "RENEWED");
  });
});
