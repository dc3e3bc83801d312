// Real KEDA, from programs and manifests that the tests are given. It stays in a cluster that is up.
import assert from "node:assert/strict";
import { basename } from "node:path";
import type { KubernetesObject, V1Deployment } from "@kubernetes/client-node";
import { parseAllDocuments } from "yaml";
import { givenFolder } from "../../given.ts";
import { addImages, api, apply, kubectl, rolledOut, useCluster } from "../../kubelets/cluster/index.ts";
import { textAt } from "../../scratch.ts";

export const kedaNamespace = "keda";
export const adapter = "keda-metrics-apiserver";

const given = () => givenFolder("FIREDRILL_KEDA", ["keda", "keda-adapter", "keda.yaml"], "test/keda/README.md");

/** Makes the Deployment run the given program of the same name. */
async function useGivenProgram({ spec }: V1Deployment): Promise<void> {
  const [container, ...others] = spec!.template.spec!.containers;
  assert.ok(container?.command && others.length === 0, "each of KEDA's Deployments should run one command");
  const program = basename(container.command[0]!);
  const image = `docker.io/test/${program}:1`;
  await addImages({ name: image, programs: [given()(program)], config: { User: "65532" } });
  // A busy machine must not restart it.
  Object.assign(container, { image, imagePullPolicy: "Never", command: [program], livenessProbe: undefined });
}

async function installKeda(): Promise<void> {
  const installed = await api<{ items: object[] }>(`/apis/apps/v1/namespaces/${kedaNamespace}/deployments`);
  if (installed.items.length === 0) {
    const objects = parseAllDocuments(textAt(given()("keda.yaml")))
      .map((document) => document.toJS() as KubernetesObject)
      .filter(({ metadata }) => !metadata!.name!.startsWith("keda-admission"));
    for (const object of objects) if (object.kind === "Deployment") await useGivenProgram(object);
    await apply(objects);
  }
  for (const name of ["keda-operator", adapter]) await rolledOut(kedaNamespace, name);
  await kubectl("wait", "apiservice/v1beta1.external.metrics.k8s.io", "--for=condition=Available", "--timeout=3m");
}

/** Call it first in a `describe`, in place of `useCluster()`. */
export function useKeda(): void {
  before("find KEDA", () => void given());
  useCluster();
  before("install KEDA", async function () {
    this.timeout("15m");
    await installKeda();
  });
}
