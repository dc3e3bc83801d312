import type { Raw } from "../../../raw.ts";

/** Kinds whose targets are containers: their records have a third part. */
const ofContainers = new Set(["IOChaos", "TimeChaos", "StressChaos", "DNSChaos", "JVMChaos", "PodChaos"]);

/**
 * The controller of Chaos Mesh 2, by the rules of its source: `controllers/common/` (finalizers, desiredphase, records,
 * condition) and the phases of `controllers/chaosimpl/networkchaos/`.
 */
export class FakeChaosMesh {
  /** Does everything at once; otherwise one step per call. */
  isPrompt = true;
  fails: { readonly what: "Apply" | "Recover"; readonly why: string } | undefined;
  readonly #podAt: (namespace: string, name: string) => Raw;

  constructor(podAt: (namespace: string, name: string) => Raw) {
    this.#podAt = podAt;
  }

  /** @returns whether the object can be deleted */
  care(object: Raw): boolean {
    let goes = this.step(object);
    for (let steps = 0; this.isPrompt && steps < 5; steps += 1) goes = this.step(object) || goes;
    return goes;
  }

  step(object: Raw): boolean {
    const { metadata, spec, kind } = object;
    const isDeleted = metadata.deletionTimestamp !== undefined;
    if (!isDeleted) metadata.finalizers = ["chaos-mesh/records"];
    object.status ??= { experiment: {} };
    const { experiment } = object.status;
    experiment.desiredPhase = isDeleted ? "Stop" : "Run";
    experiment.containerRecords ??= this.#select(kind, spec);
    const records: Raw[] = experiment.containerRecords ?? [];
    for (const record of records) this.#move(record, experiment.desiredPhase);
    const all = (phase: string): string => (records.every((record) => record.phase === phase) ? "True" : "False");
    object.status.conditions = [
      { type: "Selected", status: experiment.containerRecords ? "True" : "False" },
      { type: "AllInjected", status: all("Injected") },
      { type: "AllRecovered", status: all("Not Injected") },
      { type: "Paused", status: "False" },
    ];
    return isDeleted && all("Not Injected") === "True";
  }

  /** Missing pods are skipped; if all are missing, it keeps no record. */
  #select(kind: string, spec: Raw): Raw[] | undefined {
    const records = Object.entries({ ".": spec, ".Target": spec.target }).flatMap(([selectorKey, selects]) =>
      Object.entries<string[]>(selects?.selector.pods ?? {}).flatMap(([namespace, names]) =>
        names
          .filter((name) => this.#podAt(namespace, name))
          .map((name) => ({
            id: `${namespace}/${name}${ofContainers.has(kind) ? "/app" : ""}`,
            selectorKey,
            phase: "Not Injected",
            injectedCount: 0,
            recoveredCount: 0,
          })),
      ),
    );
    return records.length > 0 ? records : undefined;
  }

  #move(record: Raw, desired: "Run" | "Stop"): void {
    const wanted = desired === "Run" ? "Injected" : "Not Injected";
    if (record.phase === wanted) return;
    const what = record.phase.startsWith("Not Injected") ? "Apply" : "Recover";
    if (this.fails?.what === what)
      return void (record.events = [
        { type: "Failed", operation: what, message: this.fails.why, timestamp: "2026-01-02T03:04:05Z" },
      ]);
    const isWaiting = record.phase.endsWith("/Wait");
    if (!isWaiting) record.phase += "/Wait";
    else record.phase = what === "Apply" ? "Injected" : "Not Injected";
  }
}
