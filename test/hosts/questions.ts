// What a database team asks of its platform, each as the drill or the command that answers it.
import { addresses, carelessPaymentsUrl, etcdTls, paymentsUrl } from "./platform/index.ts";

export interface Question {
  /** The keys of a drill, or the name of a built-in one. A function is given a host that is a replica just now. */
  readonly drill: Readonly<Record<string, unknown>> | string | ((replica: string) => object);
  /** By default `run`. */
  readonly command?: (drill: string) => string[];
  /** Left out if these hosts lack the service, or another file runs the drill. */
  readonly answer?: { readonly exit: number; readonly says: RegExp; readonly note?: RegExp };
  /** Its first SLO times an outage of payments, which the API's log has to confirm. */
  readonly timesOutage?: true;
}

const payments = (url: string, more = {}) => ({
  kind: "http-writes",
  noun: "payment",
  write: { url, headers: { "idempotency-key": "{{uuid}}" } },
  read: { url },
  maxLag: "3s",
  ...more,
});
const pay = payments(paymentsUrl);
const select = { role: "primary" };
const cut = { kind: "network-cut", for: "30s", select };
const freeze = { kind: "process-pause", for: "3s", select, process: { port: 5432 } };
const pauseLeader = { kind: "process-pause", for: "5s", select: { leader: true } };
const pauseFollower = { kind: "process-pause", for: "1s", select: { follower: true, pick: 1 } };
const always = { always: true };

/** A drill with at most one fault, and the same SLO for each probe. */
const drill = (fault: object | undefined, probes: object, slo: object, more = {}) => ({
  name: "question",
  title: "A question",
  why: "The database team wants to know.",
  probes,
  baseline: { for: "2s" },
  faults: fault ? [{ id: "fault", ...fault }] : [],
  slos: Object.keys(probes).map((probe) => ({ name: probe, probe, ...slo })),
  recovery: { timeout: "2m", stableFor: "2s" },
  ...more,
});
const quorumLoss = drill(
  { kind: "process-pause", for: "20s", select: { role: "etcd", pick: "majority" } },
  { pay },
  { longestOutage: "3s" },
  { limits: { instances: 2, etcdMembersDown: 2, quorumLoss: "expected" } },
);
const health = (origin: string, more = {}) => ({
  kind: "http",
  url: `${origin}/health`,
  rate: "10/s",
  timeout: "5s",
  ...more,
});
const held = (says = /HELD/) => ({ exit: 0, says });
const broken = (says: RegExp) => ({ exit: 1, says });
// Asynchronous replication may lose writes, and the line about those comes first.
const outageOfWrites = /Impact (.*\n {14})*.*writes failed; the (longest .*)?outages? lasted/;
const rto = (fault: object): Question => ({
  drill: drill(fault, { pay }, { longestOutage: "30s" }),
  answer: held(outageOfWrites),
  timesOutage: true,
});

export const gateways = {
  privateCa: `https://${addresses.app}:8443`,
  clientCertificate: `https://${addresses.app}:8444`,
  token: `http://${addresses.app}:8445`,
};

export const questions: Readonly<Record<string, Question>> = {
  "do payments go on while etcd's leader hangs": {
    drill: drill({ ...pauseLeader, for: "2s" }, { pay }, { longestOutage: "2s" }),
    answer: held(),
  },
  "do they go on while etcd has no quorum for 20 s": {
    drill: quorumLoss,
    answer: broken(/BROKEN .*writes failed for/i),
    timesOutage: true,
  },
  "what is the RTO if the primary is powered off": rto({ kind: "command", run: "power-off", select }),
  "what is the RTO if PostgreSQL is killed": rto({ kind: "process-kill", select, process: { port: 5432 } }),
  "what is the RTO if the primary is cut off": rto(cut),
  "what is the RPO": {
    drill: drill(cut, { rows: { kind: "postgres-writes", maxLag: "3s" } }, { rpo: "1s" }),
    answer: broken(/of \d+ acknowledged writes were lost/),
  },
  "are there two primaries while Patroni hangs": {
    drill: drill(
      { kind: "process-pause", for: "30s", select, process: { name: "patroni" } },
      { primaries: { kind: "role-holders", role: "writable" } },
      always,
    ),
    answer: broken(/m\d and m\d held the role writable at once/),
  },
  // failover.test.ts runs this.
  "is a payment booked twice": {
    drill: drill(freeze, { pay: payments(carelessPaymentsUrl, { retries: 2 }) }, { duplicates: 0 }),
  },
  "do TCP, gRPC and an API that wants a client certificate stay up": {
    drill: drill(
      { ...pauseFollower, select: { names: ["m2"] } },
      {
        tcp: { kind: "tcp", address: `${addresses.app}:5432`, timeout: "5s" },
        grpc: { kind: "grpc", address: `${addresses.m1}:2379`, tls: true, timeout: "5s" },
        api: health(gateways.clientCertificate),
      },
      always,
    ),
    answer: held(),
  },
  "do DNS and Redis stay up": {
    drill: drill(
      pauseLeader,
      {
        dns: { kind: "dns", name: "db.bank.test", server: addresses.app },
        redis: { kind: "tcp", address: `${addresses.app}:6379`, send: "PING\r\n", expect: "+PONG" },
      },
      always,
    ),
  },
  "does an API with a private CA stay up": {
    drill: drill(pauseFollower, { api: health(gateways.privateCa) }, always),
    answer: held(),
  },
  "does an API stay up for longer than its tokens last": {
    drill: drill(undefined, { api: health(gateways.token) }, always, { observe: "12s" }),
    answer: held(),
  },
  "does a JSON field say UP while a replica is stopped": {
    drill: (replica) =>
      drill(
        { kind: "service-stop", for: "5s", select: { names: [replica] }, process: { unit: "patroni.service" } },
        { api: health(new URL(paymentsUrl).origin, { expect: { json: { status: "UP" } } }) },
        always,
      ),
    answer: { ...broken(/wrong answer/), note: /the JSON field status is "DEGRADED", which is not the expected text/ },
  },
  "does a smoke test pass afterwards": {
    drill: drill(pauseFollower, { pay, smoke: { kind: "command", run: "smoke-test", once: "after-recovery" } }, always),
    answer: held(),
  },
  "what does our own probe in TypeScript see": {
    drill: drill(freeze, { own: { kind: "bank-health" } }, always),
    answer: broken(/BROKEN .*the SLO “own” does not allow/),
  },
  "does the alert fire in time": {
    drill: drill(
      { ...pauseFollower, for: undefined },
      { page: { kind: "prometheus", alert: "EtcdMemberDown" } },
      { firesWithin: "30s" },
    ),
    answer: held(/the alert fired/),
  },
  "what does a switchover cost": {
    drill: drill(undefined, { pay }, { longestOutage: "30s" }, { observe: "1m" }),
    command: (file) => [
      "during",
      "--drill",
      file,
      "--",
      "env",
      `PATRONI_ETCD3_HOSTS=${addresses.m1}:2379`,
      "PATRONI_ETCD3_PROTOCOL=https",
      `PATRONI_ETCD3_CACERT=${etcdTls().ca}`,
      `PATRONI_ETCD3_CERT=${etcdTls().cert}`,
      `PATRONI_ETCD3_KEY=${etcdTls().key}`,
      "patronictl",
      "switchover",
      "--force",
      "bank",
    ],
    answer: held(outageOfWrites),
    timesOutage: true,
  },
  "for how long may etcd lose its quorum": {
    drill: quorumLoss,
    command: (file) => ["margin", file, "--vary", "faults.fault.for=500ms..20s", "--runs", "4"],
    answer: held(/holds .*breaks/i),
  },
  // etcd-chores.test.ts runs these.
  "what does defragmenting etcd cost": { drill: "etcd-defrag" },
  "what does replacing a member cost": { drill: "etcd-member-replace" },
  "what does a restore cost": { drill: "etcd-restore" },
};
