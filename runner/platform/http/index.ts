/** HTTP requests to services, and their outcomes. */
export {
  failedIn,
  failingAddress,
  failuresOf,
  hostsOfRequest,
  mostHeard,
  slowEveryMs,
  spacingOf,
  sumByAddress,
  valueOfWindow,
  connectionFailureOf,
  whyFailed,
  type Compared,
  type Difference,
  type Exchange,
  type FailureKind,
  type GoodEdges,
  type HeardAnswer,
  type Hole,
  type Outcome,
  type PerPod,
  type PodAddress,
  type Reply,
  type RequestDetails,
  type Requester,
  type RequestSpec,
  type RequestWindow,
  type Sender,
} from "./request.ts";
export { fieldAt } from "./json-path.ts";
export { requestWarnings } from "./warnings.ts";
export type { HttpClient } from "./client.ts";
