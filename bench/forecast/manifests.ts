/**
 * Releases in which every object gets a new version label. In 29 MB of workloads nearly every line is a link, which the
 * model keeps. Ten times the text in the same ConfigMaps must take no more of the heap.
 */
import { join } from "node:path";
import { stringify } from "yaml";
import type { Figure } from "../figures.ts";
import { main, memoryFigure, node, root, scratchFile, type Taken } from "../measure.ts";

const sizeBytes = 29e6;

export async function manifestsCost(): Promise<Figure[]> {
  const small = await costOf((version) => dashboards(version, 5e6), 96);
  const large = await costOf((version) => dashboards(version, 50e6), 96);
  const { megabytes, cpuSeconds } = await costOf(release, 512);
  return [
    {
      what: "50 MB in 500 ConfigMaps on each side: memory",
      measured: large.megabytes,
      unit: "MB",
      beside: { what: "5 MB in as many", measured: small.megabytes },
      maxRatio: 1.3,
    },
    await memoryFigure("29 MB of workloads on each side: memory", megabytes, 15),
    { what: "… CPU time", measured: cpuSeconds, unit: "s" },
  ];
}

function costOf(render: (version: string) => string, maxHeapMegabytes: number): Promise<Taken> {
  return node([
    ...[`--max-old-space-size=${maxHeapMegabytes}`, main, "forecast", "--out", "none"],
    ...["--from", join(root, "test/runner/forecast/terraform/recorded/snapshot.json")],
    ...["--change", scratchFile("new.yaml", render("v2")), "--previous", scratchFile("old.yaml", render("v1"))],
  ]);
}

function dashboards(version: string, totalBytes: number, count = 500): string {
  return Array.from({ length: count }, (_, index) => {
    const line = `    ${`{ "panel": ${index} },`.padStart(75, "{},")}\n`;
    return `---
# Source: monitoring/templates/dashboard-${index}.yaml
apiVersion: v1
kind: ConfigMap
metadata: { name: dashboard-${index}, namespace: shop, labels: { app.kubernetes.io/version: ${version} } }
data:
  dashboard.json: |
${line.repeat(totalBytes / count / line.length)}`;
  }).join("");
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
