// CloudNativePG on the real kubelets, from the folder that the tests are given.
import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { readFileSync } from "node:fs";
import { resolve } from "node:path";
import type { KubernetesObject, V1Deployment } from "@kubernetes/client-node";
import { parseAllDocuments } from "yaml";
import { addImages, apply, kubectl, rolledOut, useCluster } from "../../kubelets/cluster/index.ts";

const [namespace, deployment] = ["cnpg-system", "cnpg-controller-manager"];
const operatorImage = "docker.io/test/cloudnative-pg:1";
/** The operator reads PostgreSQL's version from the tag. */
export const postgresImage = "docker.io/test/postgresql:15";

function given(file: string): string {
  const folder = process.env["FIREDRILL_CNPG"];
  assert.ok(
    folder,
    "set FIREDRILL_CNPG to a folder with CloudNativePG's program as manager, and its manifest as cnpg.yaml",
  );
  return resolve(folder, file);
}

async function addOwnImages(): Promise<void> {
  const hash = createHash("sha256")
    .update(readFileSync(given("manager")))
    .digest("hex");
  const program = `operator/manager_${process.arch === "x64" ? "amd64" : process.arch}`;
  await addImages(
    {
      name: operatorImage,
      // With the hash, another program makes another layer.
      layers: [{ fetch: `install -D '${given("manager")}' ${program}; ln -s ${program} manager # ${hash}` }],
    },
    {
      name: postgresImage,
      shell: true,
      layers: [{ debian: ["postgresql-15", "postgresql-client-15", "tzdata", "dash"] }],
      files: { "etc/passwd": "postgres:x:26:26::/var/lib/postgresql:/bin/sh\n" },
      config: { User: "26", Env: ["PATH=/usr/lib/postgresql/15/bin:/usr/bin:/bin"] },
    },
  );
}

async function installOperator(): Promise<void> {
  await addOwnImages();
  const objects = parseAllDocuments(readFileSync(given("cnpg.yaml"), "utf8")).map(
    (document) => document.toJS() as KubernetesObject,
  );
  const [container] = (objects.find(({ kind }) => kind === "Deployment") as V1Deployment).spec!.template.spec!
    .containers;
  Object.assign(container!, { image: operatorImage, imagePullPolicy: "Never" });
  container!.env!.find(({ name }) => name === "OPERATOR_IMAGE_NAME")!.value = operatorImage;
  // Its limits and probes are too tight for a busy machine.
  for (const key of ["livenessProbe", "startupProbe"] as const) delete container![key];
  delete container!.resources!.limits;
  Object.assign(container!.readinessProbe!, { periodSeconds: 2, timeoutSeconds: 10 });
  await apply(objects);
  await rolledOut(namespace, deployment);
}

export async function scaleOperator(replicas: number): Promise<void> {
  await kubectl("scale", `deployment/${deployment}`, `--namespace=${namespace}`, `--replicas=${replicas}`);
  await rolledOut(namespace, deployment);
  if (replicas === 0) await kubectl("delete", "pods", "--all", `--namespace=${namespace}`);
}

/** Call it first in a `describe`. The operator stays in a cluster that is up. */
export function useOperator(): void {
  before("find CloudNativePG", () => void given("manager"));
  useCluster();
  before("install CloudNativePG", installOperator);
}
