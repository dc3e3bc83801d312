import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { Etcd3 } from "etcd3";
import { findKubeAssets } from "../../lab/host/kube-assets.ts";
import { minorOf, type KubeAssets } from "../../lab/kubernetes/assets/programs.ts";
import { createAuthority, type Authority } from "./certificates.ts";
import { send, type ApiAnswer } from "./kubernetes-request.ts";
import { pauseProcess, startLocalEtcd, type LocalEtcd } from "./local-etcd.ts";
import { freePorts } from "../scratch.ts";
import { eventually } from "../eventually.ts";
import { startControlPlane, type ControllerFlags, type Flags } from "../control-plane.ts";
import { startShared } from "../isolation/processes.ts";
import { fetchKubernetes } from "../isolation/kubernetes.ts";
import { openNamespaces } from "../open-policy.ts";

/** A real kube-apiserver on loopback with its own etcd, and no controllers until they are started. */
export interface LocalApiServer extends Authority {
  readonly url: string;
  readonly port: number;
  /** The 34 of Kubernetes 1.34. */
  readonly minor: number;
  readonly etcd: LocalEtcd;
  /** Direct access to etcd, for writes that the API would reject or slow down. */
  readonly store: Etcd3;
  /** Of `admin`, who is in `system:masters`. `token-of-nobody` is that of a user without rights. */
  readonly adminToken: string;
  /** A kubeconfig for the administrator, context `local`. */
  readonly kubeconfig: string;
  /** Logs what those two users do to single objects. */
  readonly auditLog: string;
  /** Writes another kubeconfig, with other keys for the cluster, or another user. */
  kubeconfigWith(differs: { readonly cluster?: object; readonly user?: object }): string;
  /**
   * Calls as the administrator, without our client; a patch is a merge patch.
   * @throws on an error status
   */
  call(method: string, path: string, body?: object): Promise<ApiAnswer["body"]>;
  /** Runs the real kubectl as the administrator, with `input` as JSON, and returns its output. */
  kubectl(args: readonly string[], input?: unknown): Promise<string>;
  /** Starts the controller manager and the scheduler. */
  startControllers(flags: ControllerFlags): void;
  stopControllers(): Promise<void>;
  /** SIGSTOP: once this resolves it is silent, but its connections stay. */
  pause(): Promise<void>;
  resume(): void;
  /** Starts another server of this cluster, with the same port and certificate. The caller closes it. */
  startPeer(ip: string): ReturnType<typeof startControlPlane>;
  /** It comes back with empty caches. */
  restart(): Promise<void>;
  close(): Promise<void>;
}

/** Under this name the server presents an expired certificate. */
export const expiredName = "expired.test";

const adminToken = "admin-token";
const readyWithinMs = 150_000;
let assets: Promise<KubeAssets> | undefined;
const kubeAssets = (): Promise<KubeAssets> =>
  (assets ??= fetchKubernetes().then(() => findKubeAssets({ say: console.error })));

/** Waits until the cluster has its default objects. Tests use `sharedApiServer`. */
export async function startLocalApiServer(
  etcdProgram = "etcd",
  moreFlags: Flags = {},
  etcdMembers = 1,
): Promise<LocalApiServer> {
  const folder = mkdtempSync(join(tmpdir(), "firedrill-api-"));
  const remove = (): void => rmSync(folder, { recursive: true, force: true, maxRetries: 3 });
  process.once("exit", remove);
  let files = 0;
  const file = (content: string | object): string => {
    const path = join(folder, `file-${(files += 1)}`);
    writeFileSync(path, typeof content === "string" ? content : JSON.stringify(content));
    return path;
  };
  const [etcd, authority, { version, folder: programs }] = await Promise.all([
    startLocalEtcd(etcdMembers, { within: folder, program: etcdProgram }),
    createAuthority(),
    kubeAssets(),
  ]);
  const [port] = await freePorts(1);
  const own = await authority.issue("CN=kube-apiserver", ["127.0.0.1", "::1", "localhost", "kubernetes.default.svc"]);
  const expired = await authority.issue("CN=kube-apiserver", [expiredName], [-9, -2]);
  const auditLog = join(folder, "audit.log");
  const logged = [
    { level: "None", verbs: ["list", "watch"] },
    { level: "Metadata", users: ["admin", "nobody"] },
  ];
  const options = {
    folder,
    etcd: etcd.endpoints,
    address: "127.0.0.1",
    port: port!,
    serviceRange: "10.96.0.0/16",
    tls: own,
    users: [
      { token: adminToken, user: "admin", group: "system:masters" },
      { token: "token-of-nobody", user: "nobody" },
    ],
    kubeconfigOf: (): string => server.kubeconfig,
    apiServer: {
      "bind-address": "127.0.0.1",
      "endpoint-reconciler-type": "none",
      "tls-sni-cert-key": `${file(expired.cert)},${file(expired.key)}`,
      "client-ca-file": file(authority.ca),
      "authorization-mode": "RBAC",
      // Both need a controller: one to create a namespace's service account, one to remove a new node's taint.
      "disable-admission-plugins": "ServiceAccount,TaintNodesByCondition",
      "audit-log-path": auditLog,
      "audit-policy-file": file({
        apiVersion: "audit.k8s.io/v1",
        kind: "Policy",
        omitStages: ["RequestReceived"],
        rules: logged,
      }),
      // One kind bypasses the watch cache, so that a test can expire its history by compacting etcd.
      "watch-cache-sizes": "endpointslices.discovery.k8s.io#0",
      ...moreFlags,
    },
  };
  const controlPlane = startControlPlane(programs, options);
  const url = `https://127.0.0.1:${port}`;
  const kubeconfigWith: LocalApiServer["kubeconfigWith"] = ({ cluster, user = { token: adminToken } }) =>
    file({
      apiVersion: "v1",
      kind: "Config",
      clusters: [
        {
          name: "local",
          cluster: {
            server: url,
            "certificate-authority-data": Buffer.from(authority.ca).toString("base64"),
            ...cluster,
          },
        },
      ],
      users: [{ name: "user", user }],
      contexts: [{ name: "local", context: { cluster: "local", user: "user", namespace: "default" } }],
      "current-context": "local",
    });
  const store = new Etcd3({ hosts: [...etcd.endpoints] });
  const server: LocalApiServer = {
    ...authority,
    url,
    port: port!,
    minor: minorOf(version),
    etcd,
    store,
    adminToken,
    auditLog,
    kubeconfigWith,
    kubeconfig: kubeconfigWith({}),
    async call(method, path, body) {
      const answer = await send(server, adminToken, {
        method,
        path,
        body,
        headers: { "content-type": method === "PATCH" ? "application/merge-patch+json" : "application/json" },
      });
      assert.ok(
        answer.status >= 200 && answer.status < 300,
        `${method} ${path}: ${answer.status} ${JSON.stringify(answer.body)}`,
      );
      return answer.body;
    },
    async kubectl(args, input) {
      const access = ["--kubeconfig", server.kubeconfig, "--cache-dir", join(folder, "kubectl")];
      const running = promisify(execFile)("kubectl", [...access, ...args]);
      running.child.stdin!.end(input === undefined ? "" : JSON.stringify(input));
      try {
        return (await running).stdout;
      } catch (cause) {
        throw new Error([String(cause), ...controlPlane.controllers.map((one) => one.lastWords())].join("\n"), {
          cause,
        });
      }
    },
    startControllers: controlPlane.startControllers,
    stopControllers: controlPlane.stopControllers,
    pause: () => pauseProcess(controlPlane.apiServer().child.pid!),
    resume: () => void controlPlane.apiServer().child.kill("SIGCONT"),
    startPeer: (ip) =>
      startControlPlane(programs, {
        ...options,
        folder: mkdtempSync(join(folder, "peer-")),
        apiServer: { ...options.apiServer, "bind-address": ip, "audit-log-path": "/dev/null" },
      }),
    async restart() {
      await controlPlane.restartApiServer();
      await untilReady();
    },
    async close() {
      await controlPlane.close();
      store.close();
      await etcd.close();
      process.off("exit", remove);
      remove();
    },
  };
  async function untilReady(): Promise<void> {
    const { child, lastWords } = controlPlane.apiServer();
    const paths = ["/readyz", "/api/v1/namespaces/default/services/kubernetes", "/api/v1/namespaces/kube-node-lease"];
    const answers = (path: string): Promise<boolean> => {
      assert.equal(child.exitCode, null, lastWords());
      return server.call("GET", path).then(
        () => true,
        () => false,
      );
    };
    try {
      for (const path of paths)
        await eventually(path, () => answers(path), {
          withinMs: readyWithinMs,
          everyMs: 100,
          show: lastWords,
        });
    } catch (error) {
      await server.close();
      throw error;
    }
  }
  await untilReady();
  return server;
}

let shared: Promise<{ server: LocalApiServer; keys: ReadonlySet<string> }> | undefined;

/** The server's own objects, some of which it writes after it is ready. */
const ofTheServer =
  /^\/registry\/(\w+\/kube-system\/|masterleases|ranges|ipaddresses|servicecidrs|flowschemas|prioritylevelconfigurations|apiregistration)/;

/** The API server that this process's tests share, cleared of earlier tests' objects. */
export async function sharedApiServer(): Promise<LocalApiServer> {
  const keysIn = ({ store }: LocalApiServer): Promise<string[]> => store.getAll().prefix("/registry/").keys();
  const { server, keys } = await (shared ??= startShared(startLocalApiServer).then(async (started) => ({
    server: started,
    keys: new Set(await keysIn(started)),
  })));
  // Directly in etcd: through the API, pods would wait for their kubelets and namespaces for their controller.
  await Promise.all(
    (await keysIn(server))
      .filter((key) => !keys.has(key) && !ofTheServer.test(key))
      .map((key) => server.store.delete().key(key).exec()),
  );
  return server;
}

/** The sections of an environment file that identify this server's cluster, and allow drills on all its pods. */
export async function sectionsFor(server: LocalApiServer, kubeconfig = server.kubeconfig) {
  const clusterUid: string = (await server.call("GET", "/api/v1/namespaces/kube-system")).metadata.uid;
  return { kubernetes: { kubeconfig, context: "local", clusterUid }, ...openNamespaces };
}

/** Creates or rewrites objects in the default namespace. */
export async function putMany(
  { store }: LocalApiServer,
  kind: "EndpointSlice" | "Lease",
  count: number,
): Promise<void> {
  const apiVersion = kind === "Lease" ? "coordination.k8s.io/v1" : "discovery.k8s.io/v1";
  const names = Array.from({ length: count }, (_, index) => `many-${index}`);
  await Promise.all(
    names.map((name) =>
      store
        .put(`/registry/${kind.toLowerCase()}s/default/${name}`)
        .value(
          JSON.stringify({
            apiVersion,
            kind,
            metadata: { name, namespace: "default", uid: name, creationTimestamp: "2026-01-01T00:00:00Z" },
          }),
        )
        .exec(),
    ),
  );
}

export async function compact({ store }: LocalApiServer): Promise<void> {
  const { header } = await store.put("/compacted").value("");
  await store.kv.compact({ revision: header.revision, physical: true });
}
