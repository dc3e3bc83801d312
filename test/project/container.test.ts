import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { parse, parseAllDocuments } from "yaml";
import { ownRights } from "../../cli/schedule/emit/kubernetes.ts";
import { environmentSchema } from "../../runner/environment/environment.ts";
import { loadGameday } from "../../scenarios/gameday.ts";
import { root, textAt } from "../scratch.ts";
import type { Raw } from "../raw.ts";

const read = (path: string): string => textAt(root, path);
/** The usual non-root user of such images, which doesn't exist here. */
const userId = 65_532;

interface Instruction {
  readonly word: string;
  readonly rest: string;
}

describe("the container image", () => {
  const instructions = readDockerfile(read("deploy/Dockerfile"));
  const text = read("deploy/Dockerfile");
  const stages = instructions
    .filter(({ word }) => word !== "ARG")
    .reduce<Instruction[][]>(
      (all, one) => (one.word === "FROM" ? [...all, [one]] : [...all.slice(0, -1), [...all.at(-1)!, one]]),
      [],
    );
  const last = stages.at(-1)!;
  const rest = (word: string): string[] => last.filter((one) => one.word === word).map((one) => one.rest);

  it("is built in stages, the last without compiler, shell or RUN steps", () => {
    assert.ok(stages.length >= 2);
    assert.match(last[0]!.rest, /^gcr\.io\/distroless\/nodejs26-debian13:nonroot$/);
    assert.deepEqual(rest("RUN"), []);
    assert.deepEqual(rest("ADD"), []);
    for (const copy of rest("COPY")) assert.match(copy, /^--from=build /);
  });

  it("has what npm publishes", () => {
    const build = stages
      .find(([from]) => from!.rest.endsWith(" AS build"))!
      .map((one) => one.rest)
      .join("\n");
    assert.match(build, /npm pack --ignore-scripts/);
    assert.match(build, /npm ci --ignore-scripts/);
  });

  it("runs as a numeric non-root user, in one process that forwards signals", () => {
    assert.deepEqual(rest("USER"), [`${userId}:${userId}`]);
    assert.deepEqual(rest("STOPSIGNAL"), ["SIGTERM"]);
    const entry = JSON.parse(rest("ENTRYPOINT")[0]!) as string[];
    assert.deepEqual(entry, ["/usr/bin/tini", "--", "/nodejs/bin/node", "/app/dist/cli/main.js"]);
    assert.ok(rest("COPY").some((copy) => copy === "--from=build /usr/bin/tini-static /usr/bin/tini"));
  });

  it("has git (for --changed and --baseline main) and ssh-keygen, with the libraries that the base lacks @linux", () => {
    assert.ok(
      rest("COPY").includes("--from=build /usr/bin/git /usr/bin/ssh-keygen /usr/bin/") &&
        rest("COPY").includes("--from=build /libraries /usr/lib"),
    );
    const [, listing] = /cp --dereference \$\((ldd .*)\) \/libraries\//.exec(text)!;
    const linesOf = (command: string): string[] =>
      spawnSync("sh", ["-c", command], { encoding: "utf8" }).stdout.trim().split("\n");
    const copied = linesOf(listing!);
    const lacking = linesOf("ldd /usr/bin/git /usr/bin/ssh-keygen").filter(
      (line) => !/:$|linux-vdso|\blibc\.so|ld-linux/.test(line) && !copied.some((path) => line.includes(path)),
    );
    assert.deepEqual([copied.length > 0, lacking], [true, []]);
  });

  it("is built only from the package's sources", () => {
    const lines = read("deploy/Dockerfile.dockerignore")
      .split("\n")
      .filter((line) => line !== "" && !line.startsWith("#"));
    assert.equal(lines[0], "*");
    const kept = lines.slice(1).map((line) => line.replace(/^!/, ""));
    assert.deepEqual(
      kept.filter((path) => !existsSync(join(root, path))),
      [],
    );
    const sources = [
      "scenarios",
      "runner",
      "reports",
      "cli",
      "lab",
      "scripts/build.ts",
      "scripts/build",
      "bundled/package.json",
      "tsconfig.build.json",
    ];
    const { files } = JSON.parse(read("package.json")) as { files: string[] };
    const needed = [
      ...sources,
      ...files.filter((path) => !["dist", "schema"].includes(path)).map((path) => path.split("/")[0]!),
    ];
    assert.deepEqual(
      needed.filter((path) => !kept.includes(path)),
      [],
    );
  });
});

describe("the base for Kustomize", () => {
  const folder = "deploy/kubernetes";
  const kustomization = parse(read(`${folder}/kustomization.yaml`)) as {
    resources: string[];
    configMapGenerator: { name: string; files: string[] }[];
  };
  const objects: Raw[] = kustomization.resources.flatMap((path) =>
    parseAllDocuments(read(`${folder}/${path}`)).map((document): Raw => document.toJSON()),
  );
  const [deployment] = objects.filter(({ kind }) => kind === "Deployment");
  const pod = deployment.spec.template.spec;
  const [container] = pod.containers;

  it("runs one scheduler at a time, with the image's own settings", () => {
    assert.deepEqual([deployment.spec.replicas, deployment.spec.strategy], [1, { type: "Recreate" }]);
    assert.equal(pod.securityContext.runAsNonRoot, true);
    assert.equal(pod.securityContext.runAsUser, userId);
    assert.deepEqual(container.securityContext, {
      allowPrivilegeEscalation: false,
      readOnlyRootFilesystem: true,
      capabilities: { drop: ["ALL"] },
    });
    assert.deepEqual(
      container.env.map(({ name }: Raw) => name),
      ["POD_NAME", "POD_NAMESPACE", "NODE_NAME", "NODE_ZONE"],
    );
    assert.deepEqual(
      container.volumeMounts.map(({ name }: Raw) => name),
      pod.volumes.map(({ name }: Raw) => name),
    );
  });

  it("has only the permissions that an emitted schedule gets", () => {
    const rights = ownRights("firedrill-own", "firedrill", {});
    assert.deepEqual(
      objects.filter(({ kind }) => kind.endsWith("Role")).map(({ kind, rules }): unknown => ({ kind, rules })),
      rights.map(({ kind, rules }) => ({ kind, rules })),
    );
    for (const { subjects } of objects.filter(({ kind }) => kind.endsWith("Binding")))
      assert.deepEqual(subjects, [{ kind: "ServiceAccount", name: "firedrill", namespace: "firedrill" }]);
  });

  it("includes a valid game day and environment", () => {
    const [gameday = "", environment = ""] = kustomization.configMapGenerator[0]!.files.map((path) =>
      read(`${folder}/${path}`),
    );
    assert.equal(loadGameday(gameday, "gameday.yaml").schedule!.length, 1);
    assert.equal(environmentSchema.parse(parse(environment)).name, "nowhere");
  });
});

function readDockerfile(text: string): Instruction[] {
  const lines = text
    .replaceAll(/\\\n/g, " ")
    .split("\n")
    .filter((line) => line !== "" && !line.startsWith("#"));
  const defaults = new Map([...text.matchAll(/^ARG (\w+)=(.*)$/gm)].map(([, name = "", value = ""]) => [name, value]));
  return lines
    .map((line) => line.replaceAll(/\$\{(\w+)\}/g, (whole, name: string) => defaults.get(name) ?? whole))
    .map((line) => ({ word: line.split(" ")[0]!, rest: line.slice(line.indexOf(" ") + 1).trim() }));
}
