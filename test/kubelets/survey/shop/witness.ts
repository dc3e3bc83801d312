// What the shop's customers got during a survey, and in which cell. It shares no code with firedrill.
import type { V1PodList } from "@kubernetes/client-node";
import { afterTest } from "../../../scratch.ts";
import type { Answer } from "../../cluster/client-program.ts";
import { isGood } from "../../cluster/client.ts";
import { unansweredCallersOf } from "../../cluster/conntrack.ts";
import { api, until } from "../../cluster/index.ts";
import { controlPlaneAddress } from "../../cluster/layout.ts";
import { shopHost, type Shop } from "./index.ts";

/** A pod that Kubernetes listed as terminating, with the first and the last time that it did. */
export interface Termination {
  readonly pod: string;
  readonly fromMs: number;
  readonly toMs: number;
}

export interface Testimony {
  readonly sent: number;
  readonly lost: readonly Answer[];
  readonly terminations: readonly Termination[];
}

/** What a pod's end does to its callers shows within the requests' timeout. */
const afterLastPodMs = 3000;

/** What an earlier survey's freeze left unanswered on the witness's way would cost it a request now and then. */
async function untilEarlierFaultsEnd(shop: Shop): Promise<void> {
  const callers = new Set([controlPlaneAddress, ...(await shop.pods("app")).map(({ status }) => status!.podIP)]);
  const isOver = async () => !(await unansweredCallersOf(shop.name)).some((caller) => callers.has(caller));
  await until("the nodes to forget unanswered connections", isOver, 4 * 60_000);
}

/** Posts to `path` through the front door, on kept connections. `stop` waits until no pod has been terminating for a while. */
export async function startWitness(shop: Shop, path: string): Promise<{ stop(): Promise<Testimony> }> {
  const terminations = new Map<string, Termination>();
  let [busyAtMs, isWatching] = [Date.now(), true];
  async function look(): Promise<boolean> {
    const askedMs = Date.now();
    const { items } = await api<V1PodList>(`/api/v1/namespaces/${shop.name}/pods?labelSelector=app`);
    for (const { metadata } of items.filter((pod) => pod.metadata!.deletionTimestamp !== undefined)) {
      const fromMs = terminations.get(metadata!.uid!)?.fromMs ?? Date.now();
      terminations.set(metadata!.uid!, { pod: metadata!.name!, fromMs, toMs: askedMs });
      busyAtMs = Date.now();
    }
    return !isWatching;
  }
  const atRest = () => until("the old pods to be gone", () => Date.now() - busyAtMs > afterLastPodMs);
  const watching = until("the witness to be stopped", look, 60 * 60_000);
  const stopWatching = () => {
    isWatching = false;
    return watching;
  };
  afterTest(stopWatching);

  await untilEarlierFaultsEnd(shop);
  await atRest();
  const client = await shop.client("edge", {
    path,
    method: "POST",
    headers: { host: shopHost },
    perSecond: 10,
    keptConnections: 6,
  });
  terminations.clear();
  return {
    async stop() {
      busyAtMs = Date.now();
      await atRest();
      await stopWatching();
      const { sent, answers } = await client.stop();
      return { sent, lost: answers.filter((answer) => !isGood(answer)), terminations: [...terminations.values()] };
    },
  };
}
