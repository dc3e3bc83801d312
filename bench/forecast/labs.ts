import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { labEnvironmentFile, labReset } from "../../lab/index.ts";
import type { Forecast } from "../../runner/forecast/report.ts";
import { expectExit, firedrill } from "../../test/e2e/firedrill.ts";
import { expectInside } from "../../test/e2e/inside-lab.ts";
import { eventually, patiently } from "../../test/eventually.ts";
import type { Figure } from "../figures.ts";
import type { Broken } from "./labs/break.ts";
import { drawServices, namespace } from "./labs/draw.ts";
import { count, figuresOf, newTally, tallyText, type Tally } from "./tally.ts";
import { fetchKubernetes } from "../../test/isolation/kubernetes.ts";

/**
 * In one lab with linkerd: each round deploys different services, runs `firedrill forecast`, and loses a node's
 * linkerd, a zone and a machine. After each loss, all services are asked directly.
 */
export async function calibrateLabs(times: number): Promise<Figure[]> {
  const lab = `bench-forecast-${process.pid}`;
  const folder = mkdtempSync(join(tmpdir(), "firedrill-bench-"));
  const tally = newTally();
  const took: number[] = [];
  // Different from last time.
  const firstSeed = Math.floor(Date.now() / 1_000);
  let upSeconds: number;
  try {
    const beganMs = performance.now();
    await fetchKubernetes();
    await expectExit(0, "lab", "up", "--lab", lab, "--specimen");
    upSeconds = (performance.now() - beganMs) / 1e3;
    for (let time = 0; time < times; time += 1) {
      const startMs = performance.now();
      await calibrateLab(lab, folder, firstSeed + time, tally);
      await labReset(lab);
      took.push((performance.now() - startMs) / 1e3);
      process.stdout.write(`${took.at(-1)!.toFixed(0)} s; so far: ${tallyText(tally)}\n`);
    }
  } finally {
    await firedrill("lab", "down", "--lab", lab);
    rmSync(folder, { recursive: true });
  }
  return [
    ...figuresOf(tally, "in labs"),
    {
      what: "a lab forecast, broken three times and restored, the slowest",
      measured: Math.max(...took),
      beside: { what: "starting that lab", measured: upSeconds },
      maxRatio: 2,
      unit: "s",
    },
  ];
}

/** One round. Needs a healthy lab, and leaves it to be restored. */
async function calibrateLab(lab: string, folder: string, seed: number, tally: Tally): Promise<void> {
  const made = await forecastWithServices(lab, folder, seed);
  const { stdout } = await expectInside(
    lab,
    process.execPath,
    join(import.meta.dirname, "labs/break.ts"),
    await labEnvironmentFile(lab),
    made,
    String(seed),
  );
  for (const { lost, cells } of stdout
    .trim()
    .split("\n")
    .map((line) => JSON.parse(line) as Broken)) {
    const wrong = cells.flatMap(
      ({ id, cell, before, left }) => count(tally, { service: { id }, cell }, before, left) ?? [],
    );
    process.stdout.write(
      `services ${seed}, without ${lost}: ${cells.length} cells${wrong.map((one) => `\n  ${one}`).join("")}\n`,
    );
  }
}

async function forecastWithServices(lab: string, folder: string, seed: number): Promise<string> {
  const { stdout } = await expectInside(lab, "kubectl", "get", "nodes", "-o", "json");
  const { items } = JSON.parse(stdout) as { items: { metadata: { name: string; labels: Record<string, string> } }[] };
  const { objects, names } = drawServices(
    seed,
    items.map(({ metadata }) => ({ name: metadata.name, zone: metadata.labels["topology.kubernetes.io/zone"]! })),
  );
  const [manifest, file] = [join(folder, "services.json"), join(folder, "forecast.json")];
  writeFileSync(manifest, objects.map((object) => JSON.stringify(object)).join("\n"));
  await expectInside(lab, "kubectl", "apply", "-f", manifest);
  for (const name of names)
    await expectInside(
      lab,
      "kubectl",
      "rollout",
      "status",
      `deployment/${name}`,
      "--namespace",
      namespace,
      "--timeout=90s",
    );
  writeFileSync(file, await eventually("a healthy lab", () => forecastIfHealthy(lab, folder), patiently));
  return file;
}

/** The losses start from a healthy lab, so a forecast of one with a replica that is briefly unready would not apply. */
async function forecastIfHealthy(lab: string, folder: string): Promise<string | false> {
  const { stdout } = await expectExit(0, "forecast", "--lab", lab, "--out", join(folder, "none"), "--json");
  const { unread, services } = JSON.parse(stdout) as Forecast;
  if (Object.keys(unread).length > 0) throw new Error(`not all of the lab was read: ${JSON.stringify(unread)}`);
  const unsettled = services.filter(({ works, wants }) => works !== wants);
  for (const { id, works, wants } of unsettled) process.stdout.write(`waiting: ${id} has ${works} of ${wants}\n`);
  return unsettled.length === 0 && stdout;
}
