import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { mkdirSync, readdirSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { delimiter, join } from "node:path";
import { LabError } from "../../lab/errors.ts";
import { checkKubeAssets, findKubeAssets } from "../../lab/host/kube-assets.ts";
import { kubePrograms, type KubeProgram } from "../../lab/kubernetes/assets/programs.ts";
import { tempFolder, afterTest, setVariable, listen } from "../scratch.ts";
import { refusalOf } from "./refusal.ts";

describe("a folder of Kubernetes programs", () => {
  let folder: string;
  beforeEach(() => {
    folder = tempFolder();
    for (const program of kubePrograms) says(program, "Kubernetes v1.33.1");
  });

  const put = (program: KubeProgram, script: string, mode = 0o755): void => {
    rmSync(join(folder, program), { force: true });
    writeFileSync(join(folder, program), script, { mode });
  };
  const says = (program: KubeProgram, version: string): void =>
    put(program, `#!/bin/sh\n[ "$*" = --version ] && echo "${version}"\n`);
  const refusal = (path = folder): string => refusalOf(() => checkKubeAssets(path), "bad-assets");

  it("is accepted if all three are from one release, with the API server's version", () => {
    assert.deepEqual(checkKubeAssets(folder), { folder, version: "v1.33.1" });
  });

  it("may be a symlink, which is resolved", () => {
    const link = join(folder, "link");
    symlinkSync(folder, link);
    assert.equal(checkKubeAssets(link).folder, folder);
  });

  for (const version of ["v1.26.0", "v1.36.2+k3s1", "v1.30.0-eks-036c24b", "v1.35.0-rc.1"]) {
    it(`may be of version ${version}`, () => {
      for (const program of kubePrograms) says(program, `Kubernetes ${version}`);
      assert.equal(checkKubeAssets(folder).version, version);
    });
  }

  it("may have a scheduler older than its API server", () => {
    says("kube-scheduler", "Kubernetes v1.32.9");
    assert.equal(refusal(), "accepted");
  });

  const wrong: [what: string, change: () => void, message: RegExp][] = [
    ["one is missing", () => rmSync(join(folder, "kube-scheduler")), /: kube-scheduler is missing\n/],
    [
      "two are missing, as in the folder of envtest",
      () => ["kube-scheduler", "kube-controller-manager"].forEach((program) => rmSync(join(folder, program))),
      /: kube-controller-manager is missing; kube-scheduler is missing\n/,
    ],
    [
      "one is not executable",
      () => put("kube-apiserver", "#!/bin/sh\n", 0o644),
      /: kube-apiserver is not executable\n/,
    ],
    [
      "one is a folder",
      () => {
        rmSync(join(folder, "kube-apiserver"));
        mkdirSync(join(folder, "kube-apiserver"));
      },
      /: kube-apiserver is not a file\n/,
    ],
    [
      "all are too old",
      () => kubePrograms.forEach((program) => says(program, "Kubernetes v1.25.16")),
      /: kube-apiserver is v1\.25\.16, and 1\.26 is the oldest supported; kube-controller-manager is v1\.25\.16/,
    ],
    [
      "one is newer than the API server",
      () => says("kube-controller-manager", "Kubernetes v1.34.0"),
      /: kube-controller-manager is v1\.34\.0, newer than kube-apiserver \(v1\.33\.1\)\n/,
    ],
    [
      "one is something else",
      () => says("kube-scheduler", "etcd Version: 3.5.9"),
      /: kube-scheduler is not a Kubernetes 1 program: its --version printed "etcd Version: 3\.5\.9"\n/,
    ],
    [
      "one is of no release",
      () => says("kube-scheduler", "Kubernetes v0.0.0-master+0"),
      /--version printed "Kubernetes v0\.0\.0-master\+0"\n/,
    ],
    [
      "one says more than a version",
      () => says("kube-scheduler", "Kubernetes v1.33.1;reboot"),
      /--version printed "Kubernetes v1\.33\.1;reboot"\n/,
    ],
    [
      "one says nothing",
      () => put("kube-scheduler", "#!/bin/sh\nexit 3\n"),
      /--version printed "nothing, and exited with 3"\n/,
    ],
    [
      "one only complains",
      () => put("kube-scheduler", '#!/bin/sh\necho "unknown flag" >&2\nexit 1\n'),
      /--version printed "unknown flag"\n/,
    ],
    [
      "one is for another machine",
      () => put("kube-scheduler", "#!/no/such/interpreter\n"),
      /: kube-scheduler can't be run here: .*ENOENT\n/,
    ],
  ];
  for (const [what, change, message] of wrong) {
    it(`is refused when ${what}`, () => {
      change();
      assert.match(refusal(), message);
    });
  }

  it("is refused if it is missing or not a folder, with advice", () => {
    const missing = join(folder, "nope");
    assert.ok(refusal(missing).startsWith(`the lab can't run Kubernetes from ${missing}: there is no such folder\n`));
    assert.match(refusal(join(folder, "kube-scheduler")), /kube-scheduler: it is not a folder\n/);
    assert.match(
      refusal(missing),
      /\nit needs kube-apiserver, kube-controller-manager, kube-scheduler of one release from 1\.26 on, and --kube-assets or KUBEBUILDER_ASSETS to name/,
    );
  });
});

const program = (version: string): string => `#!/bin/sh\necho 'Kubernetes ${version}'\n`;

describe("the programs of Kubernetes, when no folder is named", () => {
  let folder: string;
  let cache: string;
  let from: string;
  let said: string[];
  let path: string;
  /** The server's files, by the ends of their paths. */
  let files: Map<string, string>;

  beforeEach(async () => {
    folder = tempFolder();
    cache = join(folder, "firedrill/kubernetes");
    setVariable("XDG_CACHE_HOME", folder);
    setVariable("KUBEBUILDER_ASSETS", undefined);
    said = [];
    path = folder;
    files = new Map(
      kubePrograms.flatMap((name) => [
        [name, program("v1.34.3")],
        [`${name}.sha512`, `${createHash("sha512").update(program("v1.34.3")).digest("hex")}\n`],
      ]),
    );
    const server = createServer(({ url = "" }, answer) => {
      const [, name = ""] = /^\/release\/v1\.34\.3\/bin\/linux\/(?:amd64|arm64)\/([^/]+)$/.exec(url) ?? [];
      const text = files.get(name);
      if (text === undefined) return answer.writeHead(404).end();
      answer.setHeader("content-length", text.length);
      answer.end(text);
    });
    from = `http://127.0.0.1:${await listen(server)}/release/`;
    afterTest(() => server.close());
  });

  const find = () =>
    findKubeAssets({
      path,
      say: (line) => said.push(line),
      micromamba: null,
      from,
    });
  const programsOf = (version: string): string => {
    const made = tempFolder();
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

  it("are fetched once from the official release, after a line with what, how large and where to", async () => {
    assert.deepEqual(await find(), { folder: cache, version: "v1.34.3" });
    assert.equal(said.length, 1);
    assert.match(said[0]!, /^fetching Kubernetes 1\.34\.3 from http:\S+ \(0 MB\) into \/.*\/firedrill\/kubernetes$/);
    files.clear();
    assert.deepEqual(await find(), { folder: cache, version: "v1.34.3" });
    assert.equal(said.length, 1);
    assert.deepEqual(readdirSync(join(folder, "firedrill")), ["kubernetes"]);
  });

  it("are discarded on a checksum mismatch, and the message says where to put them by hand", async () => {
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

  it("are reported missing if they are not published", async () => {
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
