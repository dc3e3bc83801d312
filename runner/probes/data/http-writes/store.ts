import { withDeadline } from "../../../core/index.ts";
import {
  minReadTimeoutMs,
  numberOfWrite,
  type Attempt,
  type ProbeContext,
  type Throttle,
  type WriteStore,
} from "../../../kinds/index.ts";
import type { Exchange, Outcome, Reply, Requester } from "../../../platform/index.ts";
import { countIn, idsIn, isCached, itemsIn, jsonIn, nextPage, serverIdIn } from "./responses.ts";
import { fill, mentions, readsByServerId, type Settings } from "./settings.ts";

const neverConnected: readonly Outcome[] = ["refused", "dns"];
/** A proxy gave up on the request, or an earlier attempt may have been applied. */
const ambiguousStatuses = [408, 409, 499];
const missingStatuses = [404, 410];
const commonPageSizes = [10, 15, 20, 25, 30, 40, 50, 100, 200, 250, 500, 1_000, 2_000, 5_000, 10_000];

interface StoreInput extends Pick<ProbeContext, "clock" | "timeoutMs"> {
  readonly spec: Settings;
  readonly writer: Requester;
  readonly reader: Requester;
  readonly throttle: Throttle;
}

export class HttpStore implements WriteStore {
  readonly reads: "one" | "all";
  readonly remedy: string;
  readonly #input: StoreInput;
  readonly #byServerId: boolean;
  /** For acknowledged writes; undefined if the response had none. */
  readonly #serverIds = new Map<string, string | undefined>();
  /** What reads have shown so far: that they give lists, and that they repeat the id of a write that is there. */
  #isList: boolean;
  #repeatsId: boolean;
  #firstListed: string | undefined;

  constructor(input: StoreInput) {
    const { read } = input.spec;
    this.#input = input;
    this.#byServerId = readsByServerId(input.spec);
    this.reads = mentions(read, "uuid", "id") ? "one" : "all";
    this.#isList = this.reads === "all" || read.items !== undefined;
    // After a failover, the server may give the id of a lost write to another one.
    this.#repeatsId = this.#byServerId;
    this.remedy =
      this.#isList || this.#byServerId
        ? `check read.url${this.reads === "all" ? " and read.next" : ""}, and that the response contains the write's {{uuid}}`
        : "check read.url; unless it answers 404 for a missing id, give read.items or read.count";
  }

  /** A second copy would have an id of its own from the server. */
  get seesDuplicates(): boolean {
    return !this.#byServerId && (this.#isList || this.#input.spec.read.count !== undefined);
  }

  async write(id: string, signal: AbortSignal): Promise<Attempt> {
    const { spec, writer } = this.#input;
    const { outcome, reply, explain } = await writer.send(
      fill(spec.write, { id, uuid: id }),
      numberOfWrite(id),
      signal,
    );
    if (outcome === "ok") {
      if (this.#byServerId) this.#serverIds.set(id, serverIdIn(reply!, spec.write.id!));
      return { outcome: "acknowledged" };
    }
    const isRefused = reply
      ? reply.status >= 400 && reply.status < 500 && !ambiguousStatuses.includes(reply.status)
      : neverConnected.includes(outcome);
    return { outcome: isRefused ? "refused" : "unanswered", failure: outcome, why: explain() };
  }

  async readBack(ids: readonly string[], signal: AbortSignal): Promise<readonly string[]> {
    if (this.reads === "one") return this.#readOne(ids[0]!, signal);
    const pages = await this.#list(signal);
    const found = pages.flat().flatMap(idsIn);
    this.#firstListed ??= ids.find((id) => found.includes(id));
    const { length } = pages[0]!;
    // A list of only the newest writes looks as if all others were lost.
    if (
      pages.length === 1 &&
      commonPageSizes.includes(length) &&
      this.#firstListed &&
      !found.includes(this.#firstListed)
    )
      throw new Error(
        `the list has exactly ${length} items and lacks older writes, so it may be one page of several; check read.next`,
      );
    return found;
  }

  async close(): Promise<void> {
    this.#input.writer.close();
    this.#input.reader.close();
  }

  async #readOne(uuid: string, signal: AbortSignal): Promise<string[]> {
    const { read } = this.#input.spec;
    if (this.#byServerId && !this.#serverIds.has(uuid)) return [];
    const id = this.#byServerId ? this.#serverIds.get(uuid) : uuid;
    if (id === undefined) throw new Error(`the response to write ${uuid} had no usable id; check write.id`);
    const request = fill(read, { id, uuid });
    const exchange = await this.#get(request, numberOfWrite(uuid), signal);
    if (missingStatuses.includes(exchange.reply?.status ?? 0)) return [];
    const reply = replyOf(exchange);
    const hasId = idsIn(reply.text()).includes(uuid);
    if (this.#byServerId) return hasId ? [uuid] : [];
    if (read.count !== undefined) return Array.from({ length: countIn(reply, read.count) }, () => uuid);
    this.#isList ||= Array.isArray(jsonIn(reply));
    if (this.#isList) {
      const found = (await this.#pages(reply, request, signal)).flat().flatMap(idsIn);
      if (found.length > 0 && !found.includes(uuid))
        throw new Error("a search for one write returned others instead, so its filter has no effect; check read.url");
      return found;
    }
    this.#repeatsId ||= hasId;
    return hasId || !this.#repeatsId ? [uuid] : [];
  }

  /** If others write meanwhile, an item may move to the next page and show twice. A real duplicate does so each time. */
  async #list(signal: AbortSignal): Promise<string[][]> {
    const { read } = this.#input.spec;
    const readPages = async () => this.#pages(replyOf(await this.#get(read, 0, signal)), read, signal);
    const pages = await readPages();
    const repeated = repeatedAcross(pages);
    if (repeated.size === 0) return pages;
    const again = repeatedAcross(await readPages());
    return pages.map((page) => page.filter((item) => again.has(item) || !repeated.delete(item)));
  }

  async #pages(first: Reply, request: Request, signal: AbortSignal): Promise<string[][]> {
    const { read } = this.#input.spec;
    const pages: string[][] = [];
    const visited = new Set<string>();
    for (let [reply, url] = [first, request.url]; ;) {
      visited.add(url);
      pages.push(itemsIn(reply, read));
      const next = nextPage(reply, url, read);
      if (next === undefined || (next === url && pages.at(-1)!.length === 0)) return pages;
      if (visited.has(next)) throw new Error("the list's pages go round in a circle; check read.next and read.cursor");
      url = next;
      reply = replyOf(await this.#get({ ...request, url }, 0, signal));
    }
  }

  async #get(request: Request, n: number, stop: AbortSignal): Promise<Exchange> {
    const { reader, throttle, clock, timeoutMs } = this.#input;
    await throttle(stop);
    const exchange = await withDeadline(
      clock,
      Math.max(minReadTimeoutMs, timeoutMs),
      "a read",
      (signal) => reader.send(request, n, signal),
      stop,
    );
    if (exchange.reply && isCached(exchange.reply))
      throw new Error(
        "a cache answered a read, and it may still have what the database lost; bypass it in read.url or read.headers",
      );
    return exchange;
  }
}

type Request = Parameters<Requester["send"]>[0];

function replyOf({ outcome, reply, explain }: Exchange): Reply {
  if (outcome !== "ok") throw new Error(`a read failed: ${explain()}`);
  return reply!;
}

/** The items that are on more than one page. */
function repeatedAcross(pages: readonly string[][]): Set<string> {
  const [seen, repeated] = [new Set<string>(), new Set<string>()];
  for (const page of pages) for (const item of new Set(page)) (seen.has(item) ? repeated : seen).add(item);
  return repeated;
}
