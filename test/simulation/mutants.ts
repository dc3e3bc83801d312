import { registerHooks } from "node:module";

/** A deliberate bug in the engine, which the simulation must find. */
export interface Mutant {
  readonly name: string;
  /** The seed that exposed it last time. It is tried first, which saves the search unless lives are drawn differently. */
  readonly seed?: number;
  /** From the root of the checkout. */
  readonly file: string;
  /** Occurs there exactly once; white space and trailing commas don't matter. */
  readonly code: string;
  readonly instead: string;
}

/** Mistakes in merging what observers saw, which `observers.ts` must find. */
export const mergingMutants: readonly Mutant[] = [
  {
    name: "an observer's clock is taken to be right",
    file: "runner/execution/observers/follow.ts",
    code: "input.take(batch, known.offset.errorMs);",
    instead: "input.take(batch, 0);",
  },
  {
    name: "an observer that stops is left out",
    file: "runner/judging/observers.ts",
    code: "if (wanted === undefined) return allowingForClocks(probe,",
    instead:
      "if (wanted === undefined) return allowingForClocks({ ...probe, streams: probe.streams.filter((one) => absencesOf(one, probe, windowOf(history)).length === 0) },",
  },
  {
    name: "a batch that is handed over twice counts twice",
    file: "runner/execution/observers/follow.ts",
    code: "if (batch.n <= known.after) continue;",
    instead: "",
  },
];

export const mutants: readonly Mutant[] = [
  {
    name: "half of the members count as a majority",
    seed: 74,
    file: "runner/planning/plan.ts",
    code: "Math.floor(size / 2) + 1",
    instead: "Math.floor(size / 2)",
  },
  {
    name: "a fault is injected before its undo record is on disk",
    seed: 24,
    file: "runner/execution/injection.ts",
    code: "await journal.commit(); // The disk",
    instead: "// The disk",
  },
  {
    name: "an undo skips one of its machines",
    seed: 73,
    file: "runner/faults/shared/aws/stopped-instances.ts",
    code: "things: which,",
    instead: "things: which.slice(1),",
  },
  {
    name: "what an injection learns is not written down",
    seed: 18,
    file: "runner/execution/injection.ts",
    code: 'journal.append("fault.amended", { fault: this.spec.id, undo: record });',
    instead: "",
  },
  {
    name: "a recovery does not write down what it has undone",
    seed: 18,
    file: "runner/recovery/recover.ts",
    code: '      journal.append("fault.undone", { fault: fault.id, ...undone, said: `${undone.said} (by ${by})` });',
    instead: "",
  },
  {
    name: "what could not be undone is forgotten at the end of a run",
    seed: 924,
    file: "runner/execution/inject.ts",
    code: "if (verified) return;",
    instead: "return;",
  },
  {
    name: "an injection that failed is taken for one that has done nothing",
    seed: 0,
    file: "runner/execution/injection.ts",
    code: "this.isOpen = Boolean(plan.undo);",
    instead: "",
  },
  {
    name: "an outage ends with the last bad answer, not with the first good one",
    seed: 5,
    file: "runner/judging/outages.ts",
    code: "max: first.end } : null;",
    instead: "max: Math.max(lastBad, start.min) } : null;",
  },
  {
    name: "an undo believes what AWS says at first",
    seed: 45,
    file: "runner/undoing/undo.ts",
    code: 'if (standing === "as before" && restored.has(thing)) continue;',
    instead: 'if (standing === "as before") continue;',
  },
  {
    name: "an undo looks for what it made by tags alone, which AWS tells of late",
    seed: 45,
    file: "runner/undoing/undo.ts",
    code: "if (known && known.length > 0) return [...known];",
    instead: "",
  },
  {
    name: "a volume comes back without its mark that it is deleted with its machine",
    seed: 254,
    file: "runner/faults/volume-detach.ts",
    code: 'if (deleteOnTermination && standings[index] === "as before")',
    instead: "if (false)",
  },
  {
    name: "a launch template that somebody has set since the plan is lost",
    seed: 75,
    file: "runner/faults/asg-launch-failure.ts",
    code: "requireAsPlanned(some, autoScaling, ec2, signal)",
    instead: "Promise.resolve()",
  },
  {
    name: "the guard is not asked again before a fault",
    seed: 150,
    file: "runner/execution/inject.ts",
    code: "if (refusals.length === 0) {\n        if (!",
    instead: "if (true) {\n        if (!",
  },
  {
    name: "the first return to good answers counts, whether it lasted or not",
    seed: 138,
    file: "runner/judging/slo/recovery.ts",
    code: "    if (isWrong(one)) {\n",
    instead: "    if (isWrong(one) && !lasted) {\n",
  },
  {
    name: "a stretch of which nothing is known counts as good",
    seed: 64,
    file: "runner/judging/slo/longest-outage.ts",
    code: "const silentMs = silence ? silence.to - silence.from : 0;",
    instead: "const silentMs = 0;",
  },
  {
    name: "a run that did not come to its own end can be held",
    seed: 0,
    file: "runner/judging/history.ts",
    code: 'let ended: EntryBodies["run.ended"] | null = null;',
    instead: 'let ended = { outcome: "finished", reason: "" };',
  },
  {
    name: "a fault counts that was not seen to take effect",
    seed: 581,
    file: "runner/judging/effect.ts",
    code: 'return effect?.value === "hit-nothing" || effect?.value === "not-seen";',
    instead: "return false;",
  },
  {
    name: "an undo does not wait for what an injection had asked for when it was cut short",
    seed: 24,
    file: "runner/undoing/undo.ts",
    code: "if (cutShortMs !== undefined) await",
    instead: "if (cutShortMs === 0) await",
  },
  {
    name: "an undo overwrites what somebody else has set meanwhile",
    seed: 404,
    file: "runner/faults/deployment-scale.ts",
    code: "const ours = now === to;",
    instead: "const ours = true;",
  },
  {
    name: "a drained node stays cordoned",
    seed: 0,
    file: "runner/faults/node-drain.ts",
    code: "...(cordoned ? { spec: { unschedulable: null } } : {})",
    instead: "...{}",
  },
  {
    name: "a probe leaves its keys in etcd when the run is killed",
    seed: 2,
    file: "runner/recovery/recover.ts",
    code: 'if (entry.type === "probe.leaves") left.set(',
    instead: 'if (entry.type === "probe.cleaned") left.set(',
  },
  {
    name: "the watchdog takes the death of the harness for a farewell",
    seed: 27,
    file: "runner/recovery/watchdog/process.ts",
    code: 'this.#said === farewell ? "farewell" : "gone"',
    instead: '"farewell"',
  },
  {
    name: "the watchdog gives up when its first attempt fails",
    seed: 105,
    file: "runner/recovery/watchdog/process.ts",
    code: "while (!(await attempt())) {",
    instead: "if (!(await attempt())) {",
  },
  {
    name: "the watchdog lets a harness hang while a fault is overdue",
    seed: 236,
    file: "runner/recovery/watchdog/process.ts",
    code: "if (silentForMs > silentMs &&",
    instead: "if (silentForMs === Infinity &&",
  },
  {
    name: "the journal is not continued behind its last whole line",
    seed: 2,
    file: "runner/journal/journal-file.ts",
    code: "let seq = (after?.seq ?? -1) + 1;",
    instead: "let seq = 0;",
  },
  {
    name: "an API that refuses is asked again at once, for ever",
    seed: 34,
    file: "runner/planning/prepare.ts",
    code: "await clock.sleep(pauseMs, stop);",
    instead: "await clock.sleep(10, stop);",
  },
  {
    name: "members without a vote count for the quorum",
    seed: 74,
    file: "runner/planning/plan.ts",
    code: "filter((member) => !member.learner);\n  const healthy = voters.filter((member) => isHealthy(member, inventory));",
    instead: "filter(() => true);\n  const healthy = voters.filter((member) => member.status !== undefined);",
  },
  {
    name: "what others have ended before its time counts as if it had lasted",
    seed: 573,
    file: "runner/judging/verdict.ts",
    code: "untried(history), endedByOthers(history),",
    instead: "untried(history),",
  },
  // These lie between a client's method and the service, so only lives with the real clients reveal them.
  {
    name: "an answer that is not whole is believed",
    seed: 5,
    file: "runner/platform/aws/sdk.ts",
    code: 'requireWholeAnswer(actionOf(context), await next(args), headers["content-type"]?.includes("json"))',
    instead: "next(args)",
  },
  {
    name: "an eviction that is only asked about is made",
    seed: 103,
    file: "runner/platform/kubernetes/client.ts",
    code: '"eviction"), body, ...asDryRun(dryRun) }',
    instead: '"eviction"), body }',
  },
  {
    name: "of a list of Kubernetes the first page is read",
    seed: 76,
    file: "runner/platform/kubernetes/list.ts",
    code: "metadata?.continue ? ask(metadata.continue) : undefined",
    instead: "undefined",
  },
  {
    name: "of several pages of machines the first is read",
    seed: 19,
    file: "runner/platform/aws/ec2.ts",
    code: "[read(page), page.NextToken]",
    instead: "[read(page), undefined]",
  },
  {
    name: "what a call is about to kill counts as gone",
    seed: 181,
    file: "runner/execution/injection.ts",
    code: 'const isUnsure = this.#ended !== "injected" && ',
    instead: "const isUnsure = false && ",
  },
  {
    name: "an outage goes on while nothing is known",
    seed: 259,
    file: "runner/judging/stream-history.ts",
    code: "if (gaps.length === 0) return found;",
    instead: "return found;",
  },
  {
    name: "requests for all nodes go through the proxy of the first",
    seed: 499,
    file: "runner/probes/shared/kubernetes/node-proxies.ts",
    code: "sender: senderFrom(node, index, name)",
    instead: "sender: senderFrom(nodes[0]!, index, name)",
  },
  {
    name: "addresses on a lost node count as ready",
    seed: 49,
    file: "runner/probes/endpoints.ts",
    code: 'podUid === undefined ? "ready" : standings.pod({ uid: podUid, node, ready: true })',
    instead: '"ready"',
  },
  {
    name: "an acknowledged event that never arrived is no loss",
    seed: 287,
    file: "runner/judging/fates.ts",
    code: "if (!isFound(n))",
    instead: "if (false)",
  },
  {
    name: "an event that comes again is not counted",
    seed: 417,
    file: "runner/judging/events.ts",
    code: "sentMs[n]! <= toMs) again += 1;",
    instead: "sentMs[n]! <= toMs) again += 0;",
  },
  {
    name: "no outage that nobody saw was longer than one that was seen",
    seed: 64,
    file: "runner/judging/slo/longest-outage.ts",
    code: "const hiddenMs = isOpen ? Infinity : silentMs;",
    instead: "const hiddenMs = 0;",
  },
  {
    name: "an undo waits until the injection of another fault has ended",
    seed: 59,
    file: "runner/execution/inject.ts",
    code: "injection.inject(allMarked)",
    instead: "injection.inject(() => {})",
  },
  {
    name: "an eviction that is refused goes on when the run is to end",
    seed: 725,
    file: "runner/faults/shared/kubernetes/eviction.ts",
    code: "const { clock, signal, note, stopping = signal } = context;",
    instead: "const { clock, signal, note } = context;\n  const stopping = signal;",
  },
  {
    name: "a partition lifts what people have denied in a subnet's own network ACL",
    seed: 182,
    file: "runner/faults/shared/aws/network-acls.ts",
    code: "[...denials, ...behind]",
    instead: '[...denials, ...behind.filter(({ action }) => action === "allow")]',
  },
  {
    name: "nobody asks which machines are protected from termination",
    seed: 173,
    file: "runner/faults/shared/aws/termination.ts",
    code: '...(await protectedOnes(instances, ["disableApiTermination", "disableApiStop"], world)), ',
    instead: "",
  },
  {
    name: "a machine that was stopped and started again counts as lost",
    seed: 667,
    file: "runner/faults/shared/aws/stopped-instances.ts",
    code: "        context.markRestarted?.([id]);\n",
    instead: "",
  },
  {
    name: "a drill begins with credentials that end before it does",
    seed: 90,
    file: "runner/planning/doctor.ts",
    code: "if (endsMs === undefined)",
    instead: 'if (endsMs !== "unknown")',
  },
  {
    name: "a signal is sent to a first process that has no handler for it",
    seed: 436,
    file: "runner/faults/shared/kubernetes/container-processes.ts",
    code: "if (heard === undefined || (heard >> BigInt(constants.signals[`SIG${name}`] - 1)) & 1n) return undefined;",
    instead: "if (heard === undefined || constants.signals.SIGTERM) return undefined;",
  },
  {
    name: "a Deployment is restarted while it is paused",
    seed: 31,
    file: "runner/faults/shared/kubernetes/update-strategy.ts",
    code: 'if (spec && "paused" in spec && spec.paused)',
    instead: "if (false)",
  },
  {
    name: "the restart of a DaemonSet counts as one pod at a time, whatever it allows",
    seed: 281,
    file: "runner/faults/shared/kubernetes/update-strategy.ts",
    code: "return Math.min(desired, Math.max(most, least));",
    instead: "return isDeployment ? Math.min(desired, Math.max(most, least)) : 1;",
  },
  {
    name: "marks that come back to a Deployment with a rollout undo keep the next drill out",
    seed: 16,
    file: "runner/undoing/ownership-annotations.ts",
    code: "return cameBack({ annotations, labels }) ? undefined : alreadyAnnotated(ref, annotations);",
    instead: "return alreadyAnnotated(ref, annotations);",
  },
  {
    name: "a drain evicts pods that nothing makes anew",
    seed: 106,
    file: "runner/faults/node-drain.ts",
    code: "movable.filter(({ workload }) => spec.force || workload !== undefined)",
    instead: "movable",
  },
  {
    name: "the pods of a Job make up for those that a Deployment lacks",
    seed: 55,
    file: "runner/probes/pods-ready.ts",
    code: "good: sum(counted.map(({ good }) => good))",
    instead:
      "good: [...pods.items.values()].filter((pod) => pod.apart && pod.ready).length + sum(counted.map(({ good }) => good))",
  },
  {
    name: "a pod counts as ready as long as Kubernetes reports it so",
    seed: 15,
    file: "runner/probes/shared/kubernetes/standing.ts",
    code: "this.#standings.pod(pod!)",
    instead: 'pod!.ready ? "ready" : "not ready"',
  },
  {
    name: "a frozen container that was started again counts as frozen until the undo",
    seed: 825,
    file: "runner/probes/shared/kubernetes/standing.ts",
    code: "-Infinity) > struckMs)) return true;",
    instead: "-Infinity) > struckMs)) return false;",
  },
  {
    name: "lines that stand twice in a journal count twice",
    seed: 17,
    file: "runner/journal/read-journal.ts",
    code: "if (!gap) return { isRepeated: true };",
    instead: "if (!gap) return { isRepeated: false };",
  },
  {
    name: "a run ends before it began when the clock is set back",
    seed: 15,
    file: "runner/journal/read-journal.ts",
    code: "const leastMs = Date.parse(first.at) + t - first.t;",
    instead: "const leastMs = Date.parse(at);",
  },
  {
    name: "the time of a fault stands still while the machine sleeps",
    seed: 113,
    file: "runner/execution/inject.ts",
    code: "await clock.sleep(spec.for, signal);",
    instead:
      "const sleptMs = clock.slept(); await clock.sleep(spec.for, signal); await clock.sleep(clock.slept() - sleptMs, signal);",
  },
  {
    name: "the watchdog takes a harness that has slept with its machine for one that hangs",
    seed: 73,
    file: "runner/recovery/watchdog/process.ts",
    code: "Math.min(nowMs - this.#lookedMs, 2 * lookEveryMs)",
    instead: "nowMs - this.#lookedMs",
  },
];

export function mutated(source: string, { name, file, code, instead }: Mutant): string {
  const [before, after, ...more] = source.split(howeverFormatted(code));
  if (before === undefined || after === undefined || more.length > 0)
    throw new Error(`mutant "${name}": its code is not in ${file} exactly once: adapt test/simulation/mutants.ts`);
  return `${before}${instead}${after}`;
}

function howeverFormatted(code: string): RegExp {
  const characters = code.replaceAll(/\s|,(?=\s*[)\]}])/g, "").split("");
  return new RegExp(
    characters.map((each) => `${")]}".includes(each) ? ",?\\s*" : ""}${each.replace(/\W/, "\\$&")}`).join("\\s*"),
  );
}

/** Modules that are imported from now on have the mutant in them. */
export function plant(mutant: Mutant): void {
  registerHooks({
    load(url, context, nextLoad) {
      const loaded = nextLoad(url, context);
      return url.endsWith(`/${mutant.file}`) ? { ...loaded, source: mutated(String(loaded.source), mutant) } : loaded;
    },
  });
}
