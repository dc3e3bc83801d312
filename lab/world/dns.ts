import { createSocket } from "node:dgram";
import { once } from "node:events";
import { createServer, type Socket } from "node:net";
import * as dns from "dns-packet";
import { apiAddress, apiHost } from "../kubernetes/names.ts";
import { awsAddress, awsHosts, clientPort, etcdDomain, members, peerPort, region } from "../names.ts";

export type Answer =
  | { readonly type: "A"; readonly name: string; readonly ttl: number; readonly data: string }
  | {
      readonly type: "SRV";
      readonly name: string;
      readonly ttl: number;
      readonly data: {
        readonly target: string;
        readonly port: number;
        readonly priority: number;
        readonly weight: number;
      };
    };

export interface Lookup {
  /** False is NXDOMAIN. A name without a record of the asked type, or with names below it, exists. */
  readonly exists: boolean;
  readonly answers: readonly Answer[];
}

export interface DnsZone {
  lookup(name: string, type: string): Lookup;
  /** The instance now answers to this name, whoever had it before. */
  point(name: string, instanceId: string, address: string): void;
  /** Removes the record, unless another instance has taken the name over since. */
  withdraw(name: string, instanceId: string): void;
  addressOf(name: string): string | undefined;
}

/** How long an answer may be kept, in seconds: records follow instances, so not for long. */
const ttl = 1;

/** @param balanced the addresses that the name of a load balancer leads to; undefined for other names */
export function createDnsZone(balanced: (name: string) => readonly string[] | undefined = () => undefined): DnsZone {
  const machines = new Map<string, { instanceId: string; address: string }>();
  const endpoints = new Map([...awsHosts.map((host): [string, string] => [host, awsAddress]), [apiHost, apiAddress]]);
  const services = new Map([
    [`_etcd-server._tcp.${etcdDomain}`, peerPort],
    [`_etcd-client._tcp.${etcdDomain}`, clientPort],
  ]);
  let turn = 0;

  return {
    lookup(asked, type) {
      const name = asked.toLowerCase();
      const port = services.get(name);
      if (port !== undefined) return { exists: true, answers: wants(type, "SRV") ? serviceRecords(name, port) : [] };
      const several = balanced(name);
      if (several !== undefined) {
        turn += 1;
        // Rotate the order each time: many clients only use the first.
        const turned = several.map((_address, index) => several[(turn + index) % several.length]!);
        return {
          exists: true,
          answers: wants(type, "A") ? turned.map((data) => ({ type: "A", name: asked, ttl, data })) : [],
        };
      }
      const address = endpoints.get(name) ?? machines.get(name)?.address ?? privateAddress(name);
      if (address !== undefined) {
        return { exists: true, answers: wants(type, "A") ? [{ type: "A", name: asked, ttl, data: address }] : [] };
      }
      const names = [...machines.keys(), ...endpoints.keys(), ...services.keys()];
      return { exists: names.some((existing) => existing.endsWith(`.${name}`)), answers: [] };
    },
    point: (name, instanceId, address) => void machines.set(name.toLowerCase(), { instanceId, address }),
    withdraw(name, instanceId) {
      if (machines.get(name.toLowerCase())?.instanceId === instanceId) machines.delete(name.toLowerCase());
    },
    addressOf: (name) => machines.get(name.toLowerCase())?.address,
  };
}

/** `ip-10-200-1-7.eu-west-1.compute.internal` is 10.200.1.7, whether an instance has it or not. */
function privateAddress(name: string): string | undefined {
  const [host = "", ...domain] = name.split(".");
  if (domain.join(".") !== `${region}.compute.internal`) return undefined;
  return /^ip-(10)-(200)-(\d{1,3})-(\d{1,3})$/.exec(host)?.slice(1).join(".");
}

const wants = (asked: string, type: string): boolean => asked === type || asked === "ANY";

/** All nine, dead or alive: the record is written once, when the cluster is made. */
function serviceRecords(name: string, port: number): Answer[] {
  return members.map((member) => ({
    type: "SRV",
    name,
    ttl,
    data: { target: member.name, port, priority: 0, weight: 0 },
  }));
}

/** The largest answer that fits a datagram when the client names no other limit. */
const datagramBytes = 512;
const noSuchName = 3;
const notImplemented = 4;

export async function serveDns(zone: DnsZone, address: string, log: (line: string) => void): Promise<void> {
  const datagrams = createSocket("udp4");
  datagrams.on("message", (message, from) => {
    const reply = answerTo(message, zone);
    if (!reply) return;
    let bytes = dns.encode(reply.packet);
    if (bytes.length > reply.limitBytes) {
      bytes = dns.encode({ ...reply.packet, flags: (reply.packet.flags ?? 0) | dns.TRUNCATED_RESPONSE, answers: [] });
    }
    datagrams.send(bytes, from.port, from.address, (error) => {
      // The client died meanwhile: an everyday thing in a lab that kills machines.
      if (error) log(`dns: no way back to ${from.address}: ${error.message}`);
    });
  });
  datagrams.on("error", (error) => log(`dns: ${error.message}`));
  const listening = once(datagrams, "listening");
  datagrams.bind(53, address);
  await listening;

  const streams = createServer((socket) => serveStream(socket, zone));
  streams.listen(53, address);
  await once(streams, "listening");
}

function serveStream(socket: Socket, zone: DnsZone): void {
  let pending: Buffer = Buffer.alloc(0);
  socket.setTimeout(5_000, () => socket.destroy());
  socket.on("error", () => socket.destroy());
  socket.on("data", (chunk: Buffer) => {
    pending = Buffer.concat([pending, chunk]);
    while (pending.length >= 2 && pending.length >= 2 + pending.readUInt16BE(0)) {
      const end = 2 + pending.readUInt16BE(0);
      const reply = answerTo(pending.subarray(2, end), zone);
      pending = pending.subarray(end);
      if (!reply) return void socket.destroy();
      const bytes = dns.encode(reply.packet);
      const length = Buffer.alloc(2);
      length.writeUInt16BE(bytes.length);
      socket.write(Buffer.concat([length, bytes]));
    }
  });
}

interface Reply {
  readonly packet: dns.Packet;
  readonly limitBytes: number;
}

/** Null for anything but a query: it gets no answer. */
export function answerTo(message: Buffer, zone: DnsZone): Reply | null {
  let query: dns.Packet;
  try {
    query = dns.decode(message);
  } catch {
    // Whatever it was, it was not DNS; a server that answered it could be made to talk to itself.
    return null;
  }
  if (query.type === "response") return null;
  const asked = query.questions?.[0];
  const options = query.additionals?.find((each) => each.type === "OPT");
  const limitBytes = Math.max(datagramBytes, options?.type === "OPT" ? options.udpPayloadSize : 0);
  const flags = dns.AUTHORITATIVE_ANSWER | dns.RECURSION_AVAILABLE | ((query.flags ?? 0) & dns.RECURSION_DESIRED);
  const base: dns.Packet = { type: "response", id: query.id ?? 0, questions: query.questions ?? [] };
  if (options) base.additionals = [{ type: "OPT", name: ".", udpPayloadSize: 4096, flags: 0, options: [] } as never];
  if (!asked) return { packet: { ...base, flags: flags | notImplemented }, limitBytes };

  const { exists, answers } = zone.lookup(asked.name, asked.type);
  const packet: dns.Packet = { ...base, flags: exists ? flags : flags | noSuchName, answers: answers as dns.Answer[] };
  if (answers.length === 0) packet.authorities = [startOfAuthority()];
  return { packet, limitBytes };
}

/** Tells a resolver for how long it may cache a negative answer: one second. */
function startOfAuthority(): dns.Answer {
  return {
    type: "SOA",
    name: etcdDomain,
    ttl: 1,
    data: {
      mname: `ns.${etcdDomain}`,
      rname: `hostmaster.${etcdDomain}`,
      serial: 1,
      refresh: 60,
      retry: 60,
      expire: 60,
      minimum: 1,
    },
  };
}
