// Real Linkerd, from a command line and images that the tests are given. A cluster has one installation, which stays.
import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { resolve } from "node:path";
import type { V1DeploymentList, V1MutatingWebhookConfiguration } from "@kubernetes/client-node";
import { kubectlCommand } from "../cluster/api.ts";
import { api, apply, clusterAdmin, from, importImages, kubectl, run, until } from "../cluster/index.ts";
import { namespaceNamed } from "../cluster/namespace.ts";
import { buildPrograms } from "./build.ts";
import { injects, type Mesh, type MeshOptions, type MeshSettings } from "./mesh.ts";
import { programsVolume } from "./programs/model.ts";

export const isRealLinkerd = process.env["FIREDRILL_LINKERD"] !== undefined;

const controlPlane = namespaceNamed("linkerd");
const deployments = {
  discovery: "linkerd-destination",
  identity: "linkerd-identity",
  injector: "linkerd-proxy-injector",
};
const webhookPath =
  "/apis/admissionregistration.k8s.io/v1/mutatingwebhookconfigurations/linkerd-proxy-injector-webhook-config";

function givenFile(variable: string): string {
  const path = process.env[variable] ?? "";
  if (existsSync(path)) return resolve(path);
  throw new Error(
    `${variable} names no file. Set FIREDRILL_LINKERD to the linkerd command, and FIREDRILL_LINKERD_IMAGES to an archive (docker save) of the controller and proxy images of the same release.`,
  );
}

/** Runs the command line, and passes the manifests that it prints to kubectl. */
async function linkerd(verb: "apply" | "delete", ...args: string[]): Promise<void> {
  const input = await run(from("inside", givenFile("FIREDRILL_LINKERD"), `--kubeconfig=${clusterAdmin}`, ...args));
  await run(kubectlCommand(verb, "--filename=-"), { input });
}

async function ensureInstalled(production: boolean): Promise<void> {
  const { items } = await api<V1DeploymentList>("/apis/apps/v1/namespaces/linkerd/deployments");
  if (items.length > 0 && items.some(({ spec }) => spec!.replicas === 3) === production) return;
  if (items.length > 0) await linkerd("delete", "uninstall", "--force");
  else await importImages(givenFile("FIREDRILL_LINKERD_IMAGES"));
  await linkerd("apply", "install", "--crds", "--set=installGatewayAPI=true");
  await kubectl("wait", "customresourcedefinitions", "--all", "--for=condition=Established");
  const settings = production ? ["--ha", "--default-inbound-policy=deny"] : [];
  // The heartbeat reports to Linkerd's makers.
  await linkerd("apply", "install", "--set=disableHeartBeat=true", ...settings);
}

export async function installLinkerd(options: MeshOptions): Promise<Mesh> {
  const { namespaces, enrol = true, production = false, ...installed } = options;

  async function configure(changes: MeshSettings = {}): Promise<void> {
    const { failurePolicy = production ? "Fail" : "Ignore", placement, strict, ...rest } = { ...installed, ...changes };
    assert.deepEqual(rest, {}, "only the stand-in has these settings");
    const { webhooks } = await api<V1MutatingWebhookConfiguration>(webhookPath);
    await api(webhookPath, "PATCH", { webhooks: webhooks!.map((one) => ({ ...one, failurePolicy })) });
    const annotations = {
      ...(enrol && { "linkerd.io/inject": "enabled" }),
      ...(strict && { "config.linkerd.io/default-inbound-policy": "all-authenticated" }),
      ...(placement && { "config.linkerd.io/proxy-enable-native-sidecar": String(placement === "native") }),
      ...(placement === "last" && { "config.linkerd.io/proxy-await": "disabled" }),
    };
    for (const name of namespaces) await api(`/api/v1/namespaces/${name}`, "PATCH", { metadata: { annotations } });
  }

  async function ready(): Promise<void> {
    await controlPlane.kubectl("rollout", "status", "deployments", "--timeout=5m");
    await until("the injector", () => injects(namespaces[0]!, "default"));
  }

  await ensureInstalled(production);
  // The independent client is among them.
  const programs = { apiVersion: "v1", kind: "ConfigMap", ...(await buildPrograms()) };
  await apply(namespaces.map((namespace) => ({ ...programs, metadata: { namespace, name: programsVolume.name } })));
  await configure();
  await ready();
  return { controlPlane, revision: "default", deployments, configure, ready };
}
