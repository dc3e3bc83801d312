import assert from "node:assert/strict";
import { realClock } from "../../runner/core/clock.ts";
import { watchCluster } from "../../runner/platform/kubernetes/watches.ts";
import { connectTo } from "./kubernetes-clients.ts";

/**
 * The Kubernetes client in its own process, since one that hangs can't report it. It watches pods, keeps sending
 * requests with bodies, and abandons most of them early. It answers each message with its state.
 */
export interface HowItIs {
  /** The result of a request with a long timeout: `yes`, or the error. */
  readonly answered: string;
  /** Whether the watch is open and confirmed. */
  readonly watches: boolean;
  readonly memoryBytes: number;
}

const [kubeconfig = "", bodyBytes = "0"] = process.argv.slice(2);
const { connection } = await connectTo(kubeconfig);
const watches = watchCluster({ api: async () => connection, clock: realClock, note: () => {} });
const namespace = {
  verb: "patch",
  resource: "namespaces",
  path: "/api/v1/namespaces/default",
  contentType: "application/merge-patch+json",
};
const pad = "x".repeat(Number(bodyBytes));
const watched = watches.open({ collection: "pods" });
await watched;
let givenUp = 0;

const asking = setInterval(() => {
  for (const deadlineMs of [5, 20, 50, 100]) {
    connection
      .request(
        {
          ...namespace,
          method: "PATCH",
          query: { dryRun: "All" },
          body: { metadata: { annotations: { pad } } },
          isProbing: true,
        },
        { deadlineMs },
      )
      .catch(() => {
        givenUp += 1;
        if (givenUp % 20 === 0) process.send!("gave up");
      });
  }
}, 50);

async function howItIs(): Promise<HowItIs> {
  clearInterval(asking);
  const answered = await connection.request(namespace).then(() => "yes", String);
  await (await watched).settled(AbortSignal.timeout(15_000)).catch(() => {});
  return { answered, watches: (await watched).doubt() === undefined, memoryBytes: process.memoryUsage().rss };
}

process.on("message", () => void howItIs().then((how) => process.send!(how), assert.ifError));
process.send!("watches");
