/**
 * One environment's runs in a store. Objects are named after their content, so uploads need no lock, and can be repeated:
 *
 *     files/<run>/<hash>-journal.ndjson.gz
 *     index/<run>.<lines>.<hash>.json       its manifest
 *     index.json.gz                         a cache of the manifests
 */
import { hash } from "node:crypto";
import { gunzipSync, gzipSync } from "node:zlib";
import { z } from "zod";
import {
  advice,
  ExpectedError,
  forEachConcurrently,
  hasCode,
  jsonOf,
  list,
  text,
  type Clock,
} from "../../core/index.ts";
import { Objects, runsPrefix, type SharedStore, type StoredObject } from "../../platform/index.ts";
import { manifestName, parseManifest, parseManifestName, type Manifest, type StoredFile } from "./manifest.ts";

export interface StoredRuns {
  readonly manifests: readonly Manifest[];
  /** Runs that are there, but of which nothing is known. */
  readonly unreadable: readonly { readonly folder: string; readonly why: string }[];
}

const maxConcurrentReads = 16;
const cacheKey = "index.json.gz";
const cacheSchema = list(z.tuple([text, text]));
/** Up to this many manifests are read one by one. */
const maxUncached = 50;
const maxCacheBytes = 500 * 1024 * 1024;

/** Its methods throw StoreUnavailable if the store fails. */
export class RunStore {
  readonly where: string;
  readonly #objects: Objects;
  readonly #clock: Clock;

  constructor(store: SharedStore, environment: string, clock: Clock, stop?: AbortSignal) {
    this.#objects = new Objects(store, { clock, stop, prefix: runsPrefix(environment) });
    this.#clock = clock;
    this.where = this.#objects.where;
  }

  /** Also repairs a damaged copy. @returns whether anything had to be written */
  async upload(
    record: Omit<Manifest, "schemaVersion" | "files">,
    contents: ReadonlyMap<string, Buffer>,
  ): Promise<boolean> {
    const files: StoredFile[] = [];
    const written: boolean[] = [];
    for (const [name, body] of contents) {
      const file = { name, sizeBytes: body.length, lines: linesIn(body), sha256: hash("sha256", body) };
      files.push(file);
      written.push(await this.#ensure(fileKey(record.name, file), gzipSync(body), (found) => !!unpack(found, file)));
    }
    const manifest = { schemaVersion: 1, ...record, files };
    const object = manifestName(manifest);
    const isIntact = (found: Buffer): boolean => !(parseManifest(object, found.toString()) instanceof Error);
    const body = Buffer.from(`${JSON.stringify(manifest)}\n`);
    if (!isIntact(body)) throw new ExpectedError("its record has names or values that firedrill doesn't write");
    return (await this.#ensure(`index/${object}`, body, isIntact)) || written.includes(true);
  }

  /** The current manifest of each wanted run and campaign. Reads no journal. */
  async list(isWanted: (name: string) => boolean = () => true): Promise<StoredRuns> {
    const all = await this.#current();
    const wanted = all.filter(({ name }) => isWanted(name));
    const cache = wanted.length > maxUncached ? await this.#objects.get(cacheKey, all.length * 500) : undefined;
    const bodies = new Map(
      cache && cacheSchema.safeParse(jsonOf(unzip(cache.body, maxCacheBytes)?.toString() ?? "")).data,
    );
    const cachedBefore = bodies.size;
    const manifests: Manifest[] = [];
    const unreadable: { folder: string; why: string }[] = [];
    const failures = await forEachConcurrently(wanted, maxConcurrentReads, async ({ name, object }) => {
      const cached = bodies.has(object) && parseManifest(object, bodies.get(object)!);
      if (cached && !(cached instanceof Error)) return void manifests.push(cached);
      const body = (await this.#objects.get(`index/${object}`))?.body.toString();
      // It has expired since it was listed.
      if (body === undefined) return;
      const manifest = parseManifest(object, body);
      if (manifest instanceof Error) return void unreadable.push({ folder: name, why: manifest.message });
      manifests.push(manifest);
      bodies.set(object, body);
    });
    if (failures.length > 0) throw failures[0];
    if (bodies.size - cachedBefore > maxUncached) {
      const entries = all.flatMap(({ object }) => (bodies.has(object) ? [[object, bodies.get(object)]] : []));
      // The cache is optional: this user may only be allowed to read, or another may have renewed it first.
      await Promise.allSettled([this.#objects.put(cacheKey, gzipSync(JSON.stringify(entries)), cache?.version)]);
    }
    return { manifests, unreadable };
  }

  /** @throws ExpectedError if it is missing, or is not what was uploaded */
  async read(name: string, file: StoredFile): Promise<Buffer> {
    const found = await this.#objects.get(fileKey(name, file), file.sizeBytes);
    const body = found && unpack(found.body, file);
    if (body) return body;
    throw new ExpectedError(
      `${this.where}/${fileKey(name, file)} is ${found ? "not what was uploaded" : "missing"}; upload the run again with ${advice("history --upload", "<folder>")}`,
    );
  }

  /** Shows that runs can be listed, written and read. */
  async checkAccess(): Promise<void> {
    await this.#objects.names("index/");
    await this.#objects.put(".access", Buffer.alloc(1), (await this.#objects.get(".access"))?.version);
  }

  async #current(): Promise<{ name: string; object: string }[]> {
    const objects = await this.#objects.names("index/");
    const current = new Map<string, { name: string; lines: number; object: string }>();
    for (const object of objects.sort()) {
      const parts = parseManifestName(object);
      if (parts && parts.lines > (current.get(parts.name)?.lines ?? -1)) current.set(parts.name, { ...parts, object });
    }
    return [...current.values()];
  }

  /** A conflict doesn't prove that the object is there: the other write may still fail. */
  async #ensure(key: string, body: Buffer, isIntact: (found: Buffer) => boolean): Promise<boolean> {
    let found: StoredObject | undefined;
    for (let attempt = 0; attempt < 5; attempt += 1) {
      await this.#clock.sleep(attempt * 100);
      if (await this.#objects.put(key, body, found?.version)) return true;
      found = await this.#objects.get(key, body.length);
      if (found && isIntact(found.body)) return false;
    }
    throw new ExpectedError(`${this.where}/${key} is being written by somebody else`);
  }
}

function fileKey(run: string, { name, sha256 }: StoredFile): string {
  return `files/${run}/${sha256.slice(0, 12)}-${name}.gz`;
}

export function linesIn(body: Buffer): number {
  let lines = 0;
  for (let end = body.indexOf(0x0a); end >= 0; end = body.indexOf(0x0a, end + 1)) lines += 1;
  return lines;
}

function unpack(stored: Buffer, { sizeBytes, sha256 }: StoredFile): Buffer | undefined {
  const body = unzip(stored, sizeBytes + 1);
  return body && hash("sha256", body) === sha256 ? body : undefined;
}

/** Undefined if it is damaged. */
function unzip(stored: Buffer, maxOutputLength: number): Buffer | undefined {
  try {
    return gunzipSync(stored, { maxOutputLength });
  } catch (error) {
    if (hasCode(error, "Z_DATA_ERROR", "Z_BUF_ERROR", "ERR_BUFFER_TOO_LARGE")) return undefined;
    throw error;
  }
}
