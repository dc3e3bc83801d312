/** 29 MB of manifests on each side, in which every object gets a new version label. It fails above a heap of 512 MB. */
import { join } from "node:path";
import { stringify } from "yaml";
import type { Figure } from "../figures.ts";
import { main, memoryFigure, node, root, scratchFile } from "../measure.ts";

const sizeBytes = 29e6;

export async function manifestsCost(): Promise<Figure[]> {
  const { megabytes, cpuSeconds } = await node([
    ...["--max-old-space-size=512", main, "forecast", "--out", "none"],
    ...["--from", join(root, "test/runner/forecast/terraform/recorded/snapshot.json")],
    ...["--change", scratchFile("new.yaml", release("v2")), "--previous", scratchFile("old.yaml", release("v1"))],
  ]);
  return [
    await memoryFigure("29 MB of manifests on each side: memory", megabytes, 15),
    { what: "… CPU time", measured: cpuSeconds, unit: "s" },
  ];
}

function release(version: string): string {
  const name = "app-INDEX";
  const labels = { app: name };
  const metadata = { name, namespace: "shop", labels: { "app.kubernetes.io/version": version } };
  const keys = Array.from({ length: 40 }, (_, index) => `SETTING_${index}`);
  const env = keys.map((key) => ({ name: key, valueFrom: { configMapKeyRef: { name, key } } }));
  const template = { metadata: { labels }, spec: { containers: [{ name, image: "app", env }] } };
  const text = [
    { apiVersion: "apps/v1", kind: "Deployment", metadata, spec: { selector: { matchLabels: labels }, template } },
    { apiVersion: "v1", kind: "Service", metadata, spec: { selector: labels, ports: [{ port: 80 }] } },
    { apiVersion: "v1", kind: "ConfigMap", metadata, data: Object.fromEntries(keys.map((key) => [key, "a value"])) },
  ]
    .map((object) => `---\n${stringify(object, { aliasDuplicateObjects: false })}`)
    .join("");
  return Array.from({ length: Math.ceil(sizeBytes / text.length) }, (_, index) =>
    text.replaceAll("INDEX", String(index).padStart(5, "0")),
  ).join("");
}
