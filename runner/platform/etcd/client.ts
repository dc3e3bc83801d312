import { ExpectedError, shortName, type Clock, type EtcdAlarm, type EtcdMember, type Mask } from "../../core/index.ts";
import type { Environment } from "../../environment/index.ts";
import type { DnsClient } from "../network.ts";
import { etcdDialler } from "./connection.ts";
import type { EtcdSelf } from "./data.ts";
import { EtcdFailure, failureOf } from "./failure.ts";
import { decodeHashKv, encodeHashKv, encodePut } from "./session.ts";
import { EtcdLink, type Knocks } from "./link.ts";
import { readMetrics } from "./metrics.ts";
import { endOfPrefix } from "./prefix.ts";
import { storeBelow, type EtcdStore } from "./store.ts";

const lookEveryMs = 25;

export type EtcdListed = Pick<EtcdMember, "id" | "name" | "learner" | "clientUrls" | "peerUrls">;

/** What a member's store holds up to a revision, as one number. */
export interface EtcdHash {
  readonly hash: string;
  /** Hashes are comparable only between stores that were compacted up to the same revision. */
  readonly compactRevision: string;
}

/**
 * One member, asked alone: no failover, no retries, no back-off, no circuit breaker. Each question has its own
 * deadline, `timeoutMs` from now. All throw {@link EtcdFailure}.
 */
export interface EtcdMemberClient {
  readonly host: string;
  readonly port: number;
  /** The short name: the first label of its host name, such as `peer-3`; an address is given with its port. */
  readonly name: string;
  /** What is known about its port while it doesn't answer. */
  knocks?(): Knocks;
  /** Whether its port accepts a new connection, regardless of existing ones. Throws if its name has no address. */
  takesConnections(timeoutMs: number): Promise<boolean>;
  /** Answered by the member alone, even without quorum. */
  status(timeoutMs: number): Promise<EtcdSelf>;
  /** As this member knows it: etcd 3.4 answers from its own state, without asking the others. */
  members(timeoutMs: number): Promise<EtcdListed[]>;
  /** One write, acknowledged by a quorum when it resolves. */
  put(key: string, value: string, timeoutMs: number): Promise<void>;
  /** The keys with this prefix, by a linearizable read. */
  keys(prefix: string, timeoutMs: number): Promise<string[]>;
  /** HashKV: answered by the member alone. Fails if it hasn't reached that revision, or has compacted it. */
  hash(revision: number, timeoutMs: number): Promise<EtcdHash>;
  deletePrefix(prefix: string, timeoutMs: number): Promise<void>;
  /** Rewrites its database file. The member serves nothing meanwhile, and goes on if the caller gives up. */
  defragment(timeoutMs: number): Promise<void>;
  /**
   * Discards the history of all keys before this revision, on every member. Callers must declare `compactionDamage`.
   *
   * @param physical whether the answer waits until this member has removed the old revisions from its database
   * @returns the revision in the answer's header
   */
  compact(revision: number, timeoutMs: number, options?: { readonly physical?: boolean }): Promise<number>;
  /** Its Prometheus metrics, by series: `name{label="value"}`. */
  metrics(timeoutMs: number): Promise<ReadonlyMap<string, number>>;
  /** The active alarms, as agreed by a quorum. */
  alarms(timeoutMs: number): Promise<EtcdAlarm[]>;
  /**
   * Raises the NOSPACE alarm for a member, or clears it and leaves all other alarms active.
   *
   * @param id hexadecimal; etcd accepts any, even one that no member has
   */
  setNoSpace(id: string, isRaised: boolean, timeoutMs: number): Promise<void>;
  /** The keys with this prefix, with all of etcd's operations on them. */
  store(prefix: string): EtcdStore;
}

export interface EtcdFleet {
  /** In the order of the environment file's endpoints. */
  readonly members: readonly EtcdMemberClient[];
  /** The same members on other connections, for requests that may hang without making a member look silent. */
  readonly separateMembers?: readonly EtcdMemberClient[];
  /**
   * Waits until each member has been dialled or `timeoutMs` is over, so that the first question doesn't pay for it.
   *
   * @throws ExpectedError if TLS fails with every member: that won't fix itself
   */
  warm(timeoutMs: number): Promise<void>;
  /**
   * Every member's status or failure, in member order. Waits at most `timeoutMs`, and stops waiting for members that
   * have left all requests (including other callers') unanswered for `silenceMs`.
   */
  statuses(timeoutMs: number, silenceMs: number): Promise<(EtcdSelf | EtcdFailure)[]>;
  /**
   * A restore may change the cluster's id. From now on, a cluster with another id counts as ours if it has a key below
   * this prefix, which must be unique to a run: it can only have that from a snapshot of ours.
   */
  followRestore?(ownPrefix: string): void;
  /** Membership is about to change on purpose. Members other than these are dialled where they advertise. */
  followMembers?(knownIds: readonly string[]): void;
  isFollowingMembers?(): boolean;
  /** The client of a member that has joined since {@link followMembers}, unless it would use another scheme. */
  joined?(member: EtcdListed): EtcdMemberClient | undefined;
  close(): Promise<void>;
}

/**
 * One client for each distinct endpoint. Nothing is dialled before the first question or {@link EtcdFleet.warm}.
 *
 * @throws ExpectedError when a TLS file can't be read
 */
export async function connectEtcd(
  etcd: NonNullable<Environment["etcd"]>,
  {
    dns,
    clock,
    userAgent,
    mask,
  }: { readonly dns: DnsClient; readonly clock: Clock; readonly userAgent: string; readonly mask: Mask },
): Promise<EtcdFleet> {
  const ownPrefixes = new Set<string>();
  const dial = await etcdDialler(etcd, { clock, userAgent, mask }, ownPrefixes);
  const endpoints = new Map(etcd.endpoints.map((text) => new URL(text)).map((url) => [url.origin, url]));
  const links = [...endpoints.values()].map((endpoint) => new EtcdLink({ endpoint, dial, dns, clock }));
  const clientOf = (link: EtcdLink, all: readonly EtcdLink[]): EtcdMemberClient => ({
    ...memberOf(link, nameOf(link, all), clock),
    metrics: (timeoutMs) => readMetrics(link.endpoint, { etcd, dns, clock }, timeoutMs),
  });
  const members = links.map((link) => clientOf(link, links));
  const separateLinks = links.map(({ endpoint }) => new EtcdLink({ endpoint, dial, dns, clock }));
  const joinedLinks = new Map<string, EtcdLink>();
  let knownIds: readonly string[] | undefined;
  let isClosed = false;
  return {
    members,
    separateMembers: separateLinks.map((link) => clientOf(link, separateLinks)),
    followRestore: (prefix) => void ownPrefixes.add(prefix),
    followMembers: (ids) => void (knownIds ??= ids),
    isFollowingMembers: () => knownIds !== undefined,
    joined({ id, clientUrls }) {
      if (isClosed || !knownIds || knownIds.includes(id)) return undefined;
      const endpoint = clientUrls
        .flatMap((text) => URL.parse(text) ?? [])
        .find((url) => [...endpoints.values()].every(({ protocol }) => protocol === url.protocol));
      if (!endpoint || endpoints.has(endpoint.origin)) return undefined;
      const link = joinedLinks.get(endpoint.origin) ?? new EtcdLink({ endpoint, dial, dns, clock });
      joinedLinks.set(endpoint.origin, link);
      return clientOf(link, [...links, link]);
    },
    async statuses(timeoutMs, silenceMs) {
      const answers = members.map((): EtcdSelf | EtcdFailure | undefined => undefined);
      let asking = true;
      const all = Promise.all(
        members.map(async (member, index) => {
          answers[index] = await member.status(timeoutMs).catch(failureOf);
        }),
      ).then(() => {
        asking = false;
      });
      while (asking) {
        const nextMs = clock.now() + lookEveryMs;
        await Promise.race([all, clock.sleep(lookEveryMs)]);
        // After this process has stalled, answers may be waiting unread: check again before calling a member silent.
        const late = clock.now() - nextMs > lookEveryMs;
        if (!late && links.every((link, index) => answers[index] !== undefined || link.silentMs() >= silenceMs)) break;
      }
      return answers.map((answer) => answer ?? new EtcdFailure("silent", "no answer"));
    },
    async warm(timeoutMs) {
      await Promise.all(links.map((link) => link.warm(timeoutMs)));
      const failures = links.map((link) => link.tlsFailure()?.message);
      if (failures.includes(undefined)) return;
      throw new ExpectedError(
        `etcd can't be reached at ${links.map(({ host, port }) => `${host}:${port}`).join(", ")}: ${[...new Set(failures)].join("; ")}`,
      );
    },
    async close() {
      isClosed = true;
      for (const link of [...links, ...separateLinks, ...joinedLinks.values()]) link.close();
    },
  };
}

/** Probes keep what they have seen by name, so two endpoints must not share one. */
function nameOf({ host, port }: EtcdLink, all: readonly EtcdLink[]): string {
  const isShared = all.filter((link) => shortName(link.host) === shortName(host)).length > 1;
  return isShared || /^[\d.]+$|:/.test(host) ? `${host}:${port}` : shortName(host);
}

function memberOf(link: EtcdLink, name: string, clock: Clock): Omit<EtcdMemberClient, "metrics"> {
  return {
    host: link.host,
    port: link.port,
    name,
    knocks: () => link.knocks(),
    status: (timeoutMs) => link.status(timeoutMs),
    async members(timeoutMs) {
      const { members } = await link.ask(timeoutMs, (client, options) => client.cluster.memberList({}, options));
      return members.map((member) => ({
        id: hexadecimal(member.ID),
        name: member.name,
        learner: member.isLearner ?? false,
        clientUrls: member.clientURLs,
        peerUrls: member.peerURLs,
      }));
    },
    put: async (key, value, timeoutMs) =>
      void (await link.put(encodePut(Buffer.from(key), Buffer.from(value)), timeoutMs)),
    async keys(prefix, timeoutMs) {
      const key = Buffer.from(prefix);
      const request = { key, range_end: endOfPrefix(key), keys_only: true };
      const { kvs } = await link.ask(timeoutMs, (client, options) => client.kv.range(request, options));
      return kvs.map((pair) => pair.key.toString());
    },
    hash: async (revision, timeoutMs) => decodeHashKv(await link.hashKv(encodeHashKv(revision), timeoutMs)),
    async deletePrefix(prefix, timeoutMs) {
      const key = Buffer.from(prefix);
      await link.ask(timeoutMs, (client, options) =>
        client.kv.deleteRange({ key, range_end: endOfPrefix(key) }, options),
      );
    },
    async defragment(timeoutMs) {
      await link.ask(timeoutMs, (client, options) => client.maintenance.defragment(options));
    },
    async compact(revision, timeoutMs, { physical = false } = {}) {
      const { header } = await link.ask(timeoutMs, (client, options) =>
        client.kv.compact({ revision, physical }, options),
      );
      return Number(header.revision);
    },
    async alarms(timeoutMs) {
      const { alarms } = await link.ask(timeoutMs, (client, options) =>
        client.maintenance.alarm({ action: "Get" }, options),
      );
      return alarms.map(({ alarm, memberID }) => ({
        name: String(alarm).toUpperCase(),
        memberId: hexadecimal(memberID),
      }));
    },
    async setNoSpace(id, isRaised, timeoutMs) {
      const request = {
        action: isRaised ? "Activate" : "Deactivate",
        memberID: BigInt(`0x${id}`).toString(),
        alarm: "Nospace",
      } as const;
      await link.ask(timeoutMs, (client, options) => client.maintenance.alarm(request, options));
    },
    takesConnections: (timeoutMs) => link.isOpen(timeoutMs),
    store: (prefix) => storeBelow({ prefix, link, clock }),
  };
}

/** etcd's 64-bit ids as `etcdctl` prints them; the library gives them as decimal text. */
function hexadecimal(decimal: string): string {
  return BigInt(decimal).toString(16);
}
