// One release of the chart, from its installation to its removal. Each test begins where the one before it ended.
import assert from "node:assert/strict";
import { mkdirSync, symlinkSync } from "node:fs";
import { dirname, join } from "node:path";
import type { V1Deployment, V1Namespace } from "@kubernetes/client-node";
import { helmProgram } from "../../scripts/chart.ts";
import { main } from "../e2e/firedrill.ts";
import { followPage } from "../e2e/follow-page.ts";
import { pack } from "../e2e/pack.ts";
import { withoutBlocks } from "../how-to/adapt.ts";
import { afterTest, tempFolder, textAt } from "../scratch.ts";
import { apiText } from "./cluster/api.ts";
import {
  addImages,
  api,
  apply,
  createNamespace,
  kubectl,
  newUser,
  nodes,
  onNode,
  run,
  until,
  useCluster,
  type Namespace,
  type User,
} from "./cluster/index.ts";
import { clusterAdmin, inPrograms, programPath } from "./cluster/layout.ts";
import { from } from "./cluster/processes.ts";

const repository = "docker.io/test/firedrill";
const slotWithinMs = 180_000;

const longDrill = {
  name: "fewer-replicas",
  title: "Run with one replica less",
  why: "Its fault stays in force until something undoes it.",
  parameters: { namespace: { names: "namespace", description: "the shop" } },
  probes: { pods: { kind: "workload-available", select: { namespace: "$namespace", owner: "deployment/web" } } },
  baseline: { for: "1s" },
  faults: [
    {
      id: "scale",
      kind: "deployment-scale",
      to: 2,
      for: "10m",
      select: { namespace: "$namespace", owner: "deployment/web" },
    },
  ],
  slos: [{ name: "all replicas return", probe: "pods", recoversWithin: "1m", outageUntilUndo: "expected" }],
  recovery: { timeout: "1m", stableFor: "1s" },
};

/** The package with the user, paths and entry point of deploy/Dockerfile. @returns the package's folder */
async function addFiredrillImage(): Promise<string> {
  const folder = tempFolder();
  const app = join(folder, "app");
  for (const path of [app, join(folder, "nodejs/bin")]) mkdirSync(path, { recursive: true });
  const archive = process.env["FIREDRILL_TEST_PACKAGE"] || pack();
  await run(["tar", "--extract", "--file", archive, "--directory", app, "--strip-components=1"]);
  symlinkSync("/bin/node", join(folder, "nodejs/bin/node"));
  const { version } = JSON.parse(textAt(app, "package.json")) as { version: string };
  await addImages({
    name: `${repository}:${version}`,
    programs: [process.execPath, inPrograms("debian/usr/bin/catatonit")],
    folder,
    entrypoint: ["catatonit", "--", "/nodejs/bin/node", "/app/dist/cli/main.js"],
    config: { User: "65532:65532", Env: ["PATH=/bin", "HOME=/tmp"], WorkingDir: "/tmp" },
  });
  return app;
}

/** The cluster has no provisioner, so this volume is reserved for the chart's claim in the namespace of that name. */
async function addVolume(name: string): Promise<void> {
  const [node, path] = [nodes[0]!.name, `/run/volumes/${name}`];
  await run(onNode(node, "mkdir", "-p", "-m", "777", path));
  const matchExpressions = [{ key: "kubernetes.io/hostname", operator: "In", values: [node] }];
  const spec = {
    capacity: { storage: "5Gi" },
    accessModes: ["ReadWriteOnce"],
    hostPath: { path },
    claimRef: { namespace: name, name: "firedrill" },
    nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions }] } },
  };
  await apply([{ apiVersion: "v1", kind: "PersistentVolume", metadata: { name }, spec }]);
  afterTest(() => kubectl("delete", "--wait=false", `pv/${name}`));
}

describe("the Helm chart", function () {
  this.timeout("10m");
  this.bail(true);
  useCluster();

  let ops: Namespace;
  let shop: Namespace;
  let user: User;
  let installed: string;
  let notes: string;

  const shell = (line: string): Promise<string> =>
    user.shell(`firedrill() { node '${main}' "$@"; }; PATH=$PATH:${dirname(helmProgram)}; set -e\n${line}`);
  const helm = (words: string): Promise<string> => shell(`helm --namespace ${ops.name} ${words}`);
  const example = (name: string): string => textAt(installed, "examples/helm", name).replaceAll("shop", shop.name);
  const install = (flags = ""): Promise<string> =>
    helm(
      `upgrade --install firedrill '${installed}/deploy/helm/firedrill' --wait ${flags} --set image.repository=${repository}` +
        " --set-file gameday=gameday.yaml,environment=staging.yaml --set-file 'files.drills/long\\.yaml=long.yaml'",
    );
  /** Runs the commands in the notes that contain this word. */
  const followNotes = (word: RegExp, drills = "pod-kill long.yaml"): Promise<string> =>
    shell(
      notes
        .split("\n")
        .filter((line) => line.startsWith("  ") && word.test(line))
        .join("\n")
        .replace("<drills>", `${drills} --set namespace=${shop.name}`),
    );
  const scheduleLongDrill = (title: string): string =>
    user.write("gameday.yaml", {
      name: "weekly",
      title,
      timeZone: "UTC",
      schedule: [
        { name: "long", cron: "* * * * *", drills: [{ drill: "drills/long.yaml", set: { namespace: shop.name } }] },
      ],
    });

  const scheduler = async () => (await ops.pods("app.kubernetes.io/instance=firedrill"))[0]!;
  const logOf = (pod: string): Promise<string> => apiText(`/api/v1/namespaces/${ops.name}/pods/${pod}/log`);
  const schedulerLog = async (): Promise<string> => logOf((await scheduler()).metadata!.name!);
  const replicas = async (): Promise<number | undefined> =>
    (await api<V1Deployment>(`/apis/apps/v1/namespaces/${shop.name}/deployments/web`)).spec!.replicas;
  const waitFor = (what: string, holds: () => Promise<boolean>): Promise<unknown> =>
    until(what, holds, slotWithinMs).catch(async (cause: unknown) => {
      throw new Error(`${String(cause)}\n${await schedulerLog()}`, { cause });
    });
  const untilHeld = (): Promise<unknown> =>
    waitFor("a drill that holds", async () => /drill pod-kill .* ended with exit code 0/.test(await schedulerLog()));
  const deleteClusterRoles = (): Promise<string> =>
    kubectl("delete", "clusterroles,clusterrolebindings", "firedrill", "firedrill-undo", "--ignore-not-found");
  const untilFault = (): Promise<unknown> => waitFor("the fault", async () => (await replicas()) === 2);

  /** Asserts the answer of `kubectl auth can-i` to each question, for an account of the release. */
  async function assertRights(account: string, expected: Record<string, boolean>): Promise<void> {
    const answers: Record<string, boolean> = {};
    for (const question of Object.keys(expected)) {
      const as = `--as=system:serviceaccount:${ops.name}:${account}`;
      const answer = await shell(`kubectl auth can-i ${question} ${as} || true`);
      assert.match(answer, /^(yes|no)\n/);
      answers[question] = answer.startsWith("yes");
    }
    assert.deepEqual(answers, expected);
  }

  before(async () => {
    installed = await addFiredrillImage();
    ops = await createNamespace("ops", { labels: { "pod-security.kubernetes.io/enforce": "restricted" } });
    shop = await createNamespace("shop", { labels: { drills: "allowed" } });
    await Promise.all([addVolume(ops.name), shop.deploy("web", { replicas: 3 })]);
    user = newUser();
    user.write("staging.yaml", example("staging.yaml"));
    user.write("gameday.yaml", example("gameday.yaml").replace("30 10 * * tue", "* * * * *"));
    user.write("long.yaml", longDrill);
    afterTest(() => helm("uninstall firedrill --no-hooks --ignore-not-found"));
    afterTest(deleteClusterRoles);
  });

  it("is installed, given its rights and asked for its results, as the how-to says", async () => {
    const chaos = await createNamespace("chaos");
    await addVolume(chaos.name);
    afterTest(deleteClusterRoles);
    afterTest(() => shell(`helm --namespace ${chaos.name} uninstall firedrill --no-hooks --ignore-not-found --wait`));
    const log = `kubectl -n ${chaos.name} logs deployment/firedrill`;
    await followPage("docs/how-to/helm.md", {
      shell: from("laptop", "bash"),
      variables: { KUBECONFIG: clusterAdmin, PATH: `${programPath}:${dirname(helmProgram)}` },
      replace: {
        ...withoutBlocks("helm install"),
        "\\\n": "",
        "install firedrill deploy/": `install firedrill ${installed}/deploy/`,
        "registry.example.com/firedrill": repository,
        shop: shop.name,
        chaos: chaos.name,
        "30 10 * * tue": "* * * * *",
        "reconcile -f -": `reconcile -f -\nuntil ${log} | grep 'ended with exit code 0'; do sleep 1; done`,
      },
    });
  });

  it("installs under restricted Pod Security, with no rights to any workload", async () => {
    notes = await install();
    await assertRights("firedrill", {
      "list nodes": true,
      [`update leases -n ${ops.name}`]: true,
      [`create jobs -n ${ops.name}`]: true,
      [`delete pods -n ${shop.name}`]: false,
      [`get secrets -n ${shop.name}`]: false,
      "patch nodes": false,
      [`create rolebindings -n ${ops.name}`]: false,
    });
    await assertRights("firedrill-watchdog", {
      [`get secrets -n ${ops.name}`]: true,
      [`list secrets -n ${ops.name}`]: false,
      [`create jobs -n ${ops.name}`]: false,
      [`patch deployments -n ${shop.name}`]: false,
    });
  });

  it("runs a scheduled drill once the commands in its notes have granted the rights, in one namespace", async () => {
    const before = await shop.names("pods");
    await followNotes(/installed\.yaml/);
    await assertRights("firedrill", {
      [`delete pods -n ${shop.name}`]: true,
      "delete pods -n kube-system": false,
      [`get secrets -n ${shop.name}`]: false,
    });
    await assertRights("firedrill-watchdog", {
      [`patch deployments -n ${shop.name}`]: true,
      "patch deployments -n kube-system": false,
    });
    await untilHeld();
    assert.notDeepEqual(await shop.names("pods"), before);
    assert.match(await followNotes(/ status /), /pod-kill/);
  });

  it("starts an upgraded schedule, whose watchdog undoes the fault of a killed scheduler", async () => {
    scheduleLongDrill("A long drill");
    await install();
    await untilFault();
    const [watchdog] = await ops.pods("app.kubernetes.io/component=watchdog");
    assert.equal(watchdog!.spec!.serviceAccountName, "firedrill-watchdog");
    const { spec, status } = await scheduler();
    const container = status!.containerStatuses![0]!.containerID!.replace("containerd://", "");
    await run(onNode(spec!.nodeName!, "ctr", "--namespace=k8s.io", "tasks", "kill", "--signal=SIGKILL", container));
    await waitFor("the watchdog's undo", async () =>
      /undone: fault scale/.test(await logOf(watchdog!.metadata!.name!)),
    );
    assert.equal(await replicas(), 3);
  });

  it("goes on with the schedule after the recover command that the restarted scheduler names", async () => {
    const advice = /recover with: firedrill (.*)/;
    await waitFor("the advice", async () => advice.test(await schedulerLog().catch(String)));
    const words = advice.exec(await schedulerLog())![1]!.split(" ");
    await ops.kubectl("exec", "deployment/firedrill", "--", "/nodejs/bin/node", "/app/dist/cli/main.js", ...words);
    await untilFault();
  });

  it("undoes a running drill when it is upgraded", async () => {
    scheduleLongDrill("The same long drill");
    // The new scheduler may inject the next fault before Helm returns.
    await Promise.all([install(), waitFor("the undo", async () => (await replicas()) === 3)]);
  });

  it("undoes a running drill before it is uninstalled, and leaves no account or role of its own", async () => {
    await untilFault();
    await helm("uninstall firedrill --wait");
    assert.equal(await replicas(), 3);
    await until("the scheduler to end", async () => (await ops.pods("app.kubernetes.io/instance")).length === 0);
    const kinds = "deployments,jobs,configmaps,serviceaccounts,roles,rolebindings,clusterroles,clusterrolebindings,pvc";
    const left = await ops.kubectl("get", kinds, "--selector=app.kubernetes.io/instance=firedrill", "--output=name");
    assert.equal(left, "persistentvolumeclaim/firedrill\n");
  });

  it("finds the earlier runs when it is installed again, and can be uninstalled between drills", async () => {
    user.write("gameday.yaml", example("gameday.yaml").replace("30 10 * * tue", "0 0 1 1 *"));
    await install();
    const status = await followNotes(/ status /);
    assert.match(status, /pod-kill/);
    assert.match(status, /fewer-replicas/);
    await helm("uninstall firedrill --wait");
    assert.equal(await helm("list --short"), "");
  });

  it("can be installed by the admin of one namespace, and then runs drills with no rights in the cluster", async () => {
    await deleteClusterRoles();
    const { metadata } = await api<V1Namespace>(`/api/v1/namespaces/${shop.name}`);
    const limited = example("staging.yaml").replace("namespaces:", `namespaceUid: ${metadata!.uid}, namespaces:`);
    user.write("staging.yaml", limited);
    user.write("gameday.yaml", example("gameday.yaml").replace("30 10 * * tue", "* * * * *"));
    await install(`--kubeconfig '${await ops.admin()}'`);
    await followNotes(/installed\.yaml/, "pod-kill");
    await assertRights("firedrill", { "list nodes": false, "list namespaces": false });
    await untilHeld();
  });

  it("fails to start with a mistake in the environment, and is then removed only without its hook", async () => {
    user.write("staging.yaml", `${example("staging.yaml")}optOut: {}\n`);
    await assert.rejects(install("--timeout 30s"), /UPGRADE FAILED/);
    await assert.rejects(helm("uninstall firedrill"), /firedrill-stop/);
    assert.match(await ops.kubectl("logs", "job/firedrill-stop"), /optOut/);
    assert.ok((await ops.names("serviceaccounts")).includes("firedrill-watchdog"));
    await helm("uninstall firedrill --no-hooks");
    assert.deepEqual(await ops.names("apps/v1/deployments"), []);
  });
});
