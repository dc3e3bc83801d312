import assert from "node:assert/strict";
import { rmSync } from "node:fs";
import { join } from "node:path";
import { keyOf, nodes, pods, startInformer, type Informer } from "../../../lab/kubernetes/client/index.ts";
import { followManifests, keepMirrors, ManifestError, staticPod } from "../../../lab/kubernetes/kubelet/static-pods.ts";
import type { Pod } from "../../../lab/kubernetes/objects.ts";
import { isMirror, isStatic, marks } from "../../../lab/kubernetes/static-pod-marks.ts";
import { tempFolder, put } from "../../scratch.ts";
import { eventually } from "../../eventually.ts";
import { createFakeClient, type FakeClient } from "./fake-client.ts";

const manifest = (name = "etcd", spec: object = {}, metadata: object = {}) => ({
  apiVersion: "v1",
  kind: "Pod",
  metadata: { name, ...metadata },
  spec: { containers: [{ name: "main", image: "pause" }], ...spec },
});
const made = (given: unknown, path = "/m/etcd.yaml"): Pod =>
  staticPod(given, { path, node: "Node-1", seenAt: "2026-01-01T00:00:00Z" });

describe("a static pod", () => {
  it("is named after its node, marked as coming from a file, and tolerates every taint", () => {
    const pod = made(manifest("etcd", {}, { labels: { component: "etcd" }, annotations: { own: "note" } }));
    const hash = pod.metadata.uid!;
    assert.match(hash, /^[0-9a-f]{32}$/);
    assert.deepEqual(pod.metadata, {
      name: "etcd-node-1",
      namespace: "default",
      uid: hash,
      labels: { component: "etcd" },
      annotations: { own: "note", [marks.hash]: hash, [marks.seen]: "2026-01-01T00:00:00Z", [marks.source]: "file" },
    });
    assert.equal(pod.spec.nodeName, "Node-1");
    assert.deepEqual(pod.spec.tolerations, [{ operator: "Exists", effect: "NoExecute" }]);
    assert.ok(isStatic(pod) && !isMirror(pod));
  });

  it("is a new pod when its manifest changes or moves to another file", () => {
    const uid = made(manifest()).metadata.uid;
    assert.equal(made(manifest()).metadata.uid, uid);
    assert.notEqual(made(manifest("etcd", { hostNetwork: true })).metadata.uid, uid);
    assert.notEqual(made(manifest(), "/m/other.yaml").metadata.uid, uid);
  });

  it("is refused if it needs the API, or isn't a pod", () => {
    const container = (more: object) => ({ containers: [{ name: "main", image: "pause", ...more }] });
    const refused: [unknown, RegExp][] = [
      [null, /has to be v1, Pod/],
      ["text", /has to be v1, Pod/],
      [{ ...manifest(), kind: "Deployment" }, /it is v1, Deployment, and has to be v1, Pod/],
      [{ ...manifest(), metadata: {} }, /no metadata\.name/],
      [manifest("a", { containers: [] }), /no spec\.containers/],
      [manifest("a", { serviceAccountName: "x" }), /may not reference serviceaccounts/],
      [manifest("a", { volumes: [{ name: "v", secret: { secretName: "x" } }] }), /may not reference secrets/],
      [
        manifest("a", { volumes: [{ name: "v", projected: { sources: [{ configMap: { name: "x" } }] } }] }),
        /may not reference configmaps/,
      ],
      [
        manifest("a", container({ env: [{ name: "A", valueFrom: { secretKeyRef: { name: "x", key: "y" } } }] })),
        /may not reference secrets/,
      ],
      [manifest("a", container({ envFrom: [{ configMapRef: { name: "x" } }] })), /may not reference configmaps/],
    ];
    for (const [given, why] of refused)
      assert.throws(
        () => made(given),
        (error) => error instanceof ManifestError && why.test(error.message),
      );
  });
});

describe("the folder of manifests", () => {
  let folder: string;
  let stop: AbortController;
  let following: Promise<void>;
  let seen: string[][];
  let said: string[];
  beforeEach(() => {
    folder = tempFolder();
    stop = new AbortController();
    [seen, said] = [[], []];
    const changed = (all: readonly Pod[]) => void seen.push(all.map(({ metadata }) => metadata.name));
    following = followManifests({ folder, node: "n", changed, signal: stop.signal, log: (line) => said.push(line) });
  });
  afterEach(async () => {
    stop.abort();
    await following;
  });

  it("is watched for added, changed and removed files, except hidden ones", async () => {
    put(folder, ".etcd.yaml.swp", JSON.stringify(manifest("hidden")));
    put(folder, "b.json", JSON.stringify(manifest("b")));
    await eventually("the first pod", () => seen.at(-1)?.join() === "b-n");
    put(
      folder,
      "a.yaml",
      "apiVersion: v1\nkind: Pod\nmetadata: { name: a }\nspec: { containers: [{ name: main, image: pause }] }\n",
    );
    await eventually("the second pod", () => seen.at(-1)?.join() === "a-n,b-n");
    put(folder, "b.json", JSON.stringify(manifest("changed")));
    await eventually("the change", () => seen.at(-1)?.join() === "a-n,changed-n");
    rmSync(folder, { recursive: true });
    await eventually("the end of all", () => seen.at(-1)?.length === 0);
    assert.deepEqual(said, []);
  });

  it("reports an unreadable file once, and continues with the others", async () => {
    put(folder, "bad.yaml", "a: [");
    put(folder, "good.json", JSON.stringify(manifest("good")));
    await eventually("the good one", () => seen.at(-1)?.join() === "good-n");
    put(folder, "more.json", JSON.stringify(manifest("more")));
    await eventually("another look", () => seen.at(-1)?.length === 2);
    assert.equal(said.length, 1);
    assert.match(said[0]!, /bad\.yaml can't be run/);
    put(folder, "worse.yaml", "kind: Nothing");
    rmSync(join(folder, "good.json"));
    await eventually("the end of the one that went as a bad one came", () => seen.at(-1)?.join() === "more-n");
  });
});

describe("mirror pods", () => {
  let client: FakeClient;
  let informer: Informer<Pod>;
  let nodeUid: string;
  const running = new Map<string, Pod>();
  let look: (key: string) => void;
  beforeEach(async () => {
    running.clear();
    client = createFakeClient();
    nodeUid = (await client.create(nodes, { metadata: { name: "n" }, spec: {} })).metadata.uid!;
    informer = startInformer(client, pods);
    const mirrors = keepMirrors({
      client,
      node: "n",
      running: (key) => running.get(key),
      stored: (key) => informer.store.get(key),
      log: () => {},
    });
    look = mirrors.look;
    const seen = (pod: Pod) => look(keyOf(pod));
    informer.on({ added: seen, changed: seen, deleted: seen });
  });
  afterEach(() => informer.close());
  const run = (pod: Pod): string => {
    running.set(keyOf(pod), pod);
    look(keyOf(pod));
    return pod.metadata.uid!;
  };
  const stored = () => client.all(pods);
  const mirrored = () =>
    stored()
      .map(({ metadata }) => metadata.annotations?.[marks.mirror])
      .join();

  it("show the static pod, owned by its Node", async () => {
    const hash = run(made(manifest()));
    await eventually("the mirror", () => mirrored() === hash);
    const [{ metadata, spec }] = stored() as [Pod];
    assert.deepEqual(metadata.ownerReferences, [
      { apiVersion: "v1", kind: "Node", name: "n", uid: nodeUid, controller: true },
    ]);
    assert.equal(metadata.annotations?.[marks.source], "file");
    assert.notEqual(metadata.uid, hash, "the API gives it a uid of its own");
    assert.equal(spec.nodeName, "Node-1");
  });

  it("are recreated when deleted", async () => {
    const hash = run(made(manifest()));
    await eventually("the mirror", () => mirrored() === hash);
    const [{ metadata }] = stored() as [Pod];
    await client.delete(pods, metadata);
    await eventually("another mirror", () => mirrored() === hash && stored()[0]!.metadata.uid !== metadata.uid);
    // Like an API server that leaves the deletion to the kubelet.
    const { name, namespace, uid } = stored()[0]!.metadata;
    await client.patch(pods, { name, namespace }, "merge", { metadata: { deletionTimestamp: "2026-01-01T00:00:00Z" } });
    await eventually("a third mirror", () => mirrored() === hash && stored()[0]!.metadata.uid !== uid);
  });

  it("follow a manifest that changes, and go with the static pod", async () => {
    run(made(manifest()));
    const changed = made(manifest("etcd", { hostNetwork: true }));
    await eventually("the mirror", () => mirrored() !== "");
    const hash = run(changed);
    await eventually("the mirror of the new one", () => mirrored() === hash && stored()[0]!.spec.hostNetwork === true);
    running.clear();
    look(keyOf(changed));
    await eventually("the end of the mirror", () => stored().length === 0);
  });

  it("leave an unrelated pod of the same name alone", async () => {
    await client.create(pods, { metadata: { name: "etcd-node-1", namespace: "default" }, spec: { containers: [] } });
    await eventually("the pod to be known", () => informer.store.size === 1);
    run(made(manifest()));
    const other = run(made(manifest("other")));
    await eventually("the other", () => mirrored().includes(other));
    assert.deepEqual(stored().map(isMirror), [false, true]);
  });
});
