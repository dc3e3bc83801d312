import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { mkdtempSync, readdirSync, realpathSync, rmSync, writeFileSync } from "node:fs";
import { createServer, type Server } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { delimiter, join } from "node:path";
import { LabError } from "../../lab/errors.ts";
import { findKubeAssets } from "../../lab/host/kube-assets.ts";
import { kubePrograms } from "../../lab/kubernetes/assets/programs.ts";

const program = (version: string): string => `#!/bin/sh\necho 'Kubernetes ${version}'\n`;
const variables = ["XDG_CACHE_HOME", "KUBEBUILDER_ASSETS"] as const;

describe("the programs of Kubernetes, when no folder is named", () => {
  const before = Object.fromEntries(variables.map((name) => [name, process.env[name]]));
  let folder: string;
  let cache: string;
  let server: Server;
  let said: string[];
  let path: string;
  /** What the server has, by the ends of their paths. */
  let files: Map<string, string>;

  beforeEach(async () => {
    folder = realpathSync(mkdtempSync(join(tmpdir(), "firedrill-fetch-")));
    cache = join(folder, "firedrill/kubernetes");
    process.env.XDG_CACHE_HOME = folder;
    delete process.env.KUBEBUILDER_ASSETS;
    said = [];
    path = folder;
    files = new Map(
      kubePrograms.flatMap((name) => [
        [name, program("v1.34.3")],
        [`${name}.sha512`, `${createHash("sha512").update(program("v1.34.3")).digest("hex")}\n`],
      ]),
    );
    server = createServer(({ url = "" }, answer) => {
      const [, name = ""] = /^\/release\/v1\.34\.3\/bin\/linux\/(?:amd64|arm64)\/([^/]+)$/.exec(url) ?? [];
      const text = files.get(name);
      if (text === undefined) return answer.writeHead(404).end();
      answer.setHeader("content-length", text.length);
      answer.end(text);
    }).listen(0, "127.0.0.1");
    await new Promise((resolve) => server.once("listening", resolve));
  });
  afterEach(() => {
    for (const name of variables) {
      if (before[name] === undefined) delete process.env[name];
      else process.env[name] = before[name];
    }
    server.close();
    rmSync(folder, { recursive: true });
  });

  const find = () =>
    findKubeAssets({
      path,
      say: (line) => said.push(line),
      micromamba: null,
      from: `http://127.0.0.1:${(server.address() as AddressInfo).port}/release/`,
    });
  const programsOf = (version: string): string => {
    const made = mkdtempSync(join(folder, "programs-"));
    for (const name of kubePrograms) writeFileSync(join(made, name), program(version), { mode: 0o755 });
    return made;
  };
  const refusal = async (): Promise<string> => {
    const error: unknown = await find().then(
      () => assert.fail("they were found"),
      (thrown: unknown) => thrown,
    );
    assert.ok(error instanceof LabError, String(error));
    return error.message;
  };

  it("are fetched once, as Kubernetes releases them, after a line that says what, how large, and where to", async () => {
    assert.deepEqual(await find(), { folder: cache, version: "v1.34.3" });
    assert.equal(said.length, 1);
    assert.match(said[0]!, /^fetching Kubernetes 1\.34\.3 from http:\S+ \(0 MB\) into \/.*\/firedrill\/kubernetes$/);
    files.clear();
    assert.deepEqual(await find(), { folder: cache, version: "v1.34.3" });
    assert.equal(said.length, 1);
    assert.deepEqual(readdirSync(join(folder, "firedrill")), ["kubernetes"]);
  });

  it("are not kept when one is not what was published, and the message says where to put them by hand", async () => {
    files.set("kube-scheduler", `${program("v1.34.3")}echo more\n`);
    const message = await refusal();
    assert.match(
      message,
      /^a lab with Kubernetes needs kube-apiserver, kube-controller-manager, kube-scheduler, which are not on the PATH, and could not be fetched:\n/,
    );
    assert.match(
      message,
      /\n {2}from conda-forge: micromamba is not installed\n {2}from http:\S+: kube-scheduler does not match its published SHA-512\nput them into /,
    );
    assert.ok(message.includes(`put them into ${cache}, or name their folder with --kube-assets`), message);
    assert.deepEqual(readdirSync(join(folder, "firedrill")), []);
  });

  it("are looked for in vain where they are not published", async () => {
    files.clear();
    assert.match(await refusal(), /\/kube-apiserver answers 404\n/);
  });

  it("are those on the PATH, unless they are too old", async () => {
    path = ["v1.20.0", "v1.30.1"].map((version) => programsOf(version)).join(delimiter);
    assert.deepEqual(await find(), { folder: path.split(delimiter)[1], version: "v1.30.1" });
  });

  it("are those that KUBEBUILDER_ASSETS names, unless it is meant for envtest", async () => {
    const named = programsOf("v1.30.1");
    process.env.KUBEBUILDER_ASSETS = named;
    assert.deepEqual(await find(), { folder: named, version: "v1.30.1" });
    rmSync(join(named, "kube-scheduler"));
    assert.match(await refusal(), /^the lab can't run Kubernetes from \S+: kube-scheduler is missing\n/);
    rmSync(join(named, "kube-controller-manager"));
    assert.deepEqual(await find(), { folder: cache, version: "v1.34.3" });
  });
});
