import { spawn } from "node:child_process";
import { once } from "node:events";
import { connect, createServer, type AddressInfo, type Server, type Socket } from "node:net";
import { createServer as createTlsServer, type TlsOptions } from "node:tls";
import { int32, saslAuthenticate, SaslDoor, saslHandshake, type KafkaLogin } from "./kafka-sasl.ts";

/**
 * librdkafka's three mock brokers, in a `kcat` process. Each is behind a proxy of ours, as they have neither TLS nor
 * SASL.
 */
interface MockKafka {
  /** The bootstrap addresses. */
  readonly brokers: readonly string[];
  close(): Promise<void>;
}

interface KafkaAccess {
  readonly tls?: TlsOptions;
  readonly login?: KafkaLogin;
}

const host = Buffer.from("127.0.0.1");
const apiVersions = 18;
/** Limits ListOffsets (key 2) from version 5 to 3: from version 4 on, the mock's answers lack a field. */
const [offered, right] = ["000200000005", "000200000003"].map((hex) => Buffer.from(hex, "hex"));
/** Versions 0 to 1 of each. */
const saslVersions = [saslHandshake, saslAuthenticate].map((key) => Buffer.from([0, key, 0, 0, 0, 1]));

/** @param topic exists from the start */
export async function startMockKafka(topic: string, access: KafkaAccess = {}): Promise<MockKafka> {
  const child = spawn("kcat", ["-X", "test.mock.num.brokers=3", "-d", "mock", "-b", "mock", "-C", "-t", topic], {
    stdio: ["ignore", "ignore", "pipe"],
  });
  const { promise: made, resolve } = Promise.withResolvers<string>();
  let said = "";
  child.stderr.setEncoding("utf8").on("data", (text: string) => {
    if (said.includes(`Created topic "${topic}"`)) return resolve(/bootstrap\.servers=(\S+)/.exec(said)![1]!);
    said += text;
  });
  const ports = (await made).split(",").map((address) => Number(address.split(":")[1]));
  /** The proxy's port for each broker's port. */
  const fronts = new Map<number, number>();
  const servers = await Promise.all(
    ports.map(async (port) => {
      const server = startFront(port, fronts, access);
      await once(server, "listening");
      fronts.set(port, (server.address() as AddressInfo).port);
      return server;
    }),
  );
  return {
    brokers: [...fronts.values()].map((port) => `127.0.0.1:${port}`),
    async close() {
      for (const server of servers) server.close();
      const ended = once(child, "exit");
      child.kill("SIGKILL");
      await ended;
    },
  };
}

function startFront(port: number, fronts: ReadonlyMap<number, number>, { tls, login }: KafkaAccess): Server {
  const serve = (client: Socket): void => {
    const broker = connect(port, "127.0.0.1");
    const door = login && new SaslDoor(login);
    /** The version of each ApiVersions request, by correlation id. */
    const asked = new Map<number, number>();
    client.on(
      "data",
      eachMessage((request) => {
        const [key, version] = [request.readInt16BE(0), request.readInt16BE(2)];
        if (key === apiVersions) asked.set(request.readInt32BE(4), version);
        else if (door && (!door.isOpen || key === saslHandshake || key === saslAuthenticate)) {
          const answer = door.answer(request);
          if (answer) client.write(withLength(answer));
          else client.destroy();
          return;
        }
        broker.write(withLength(request));
      }),
    );
    broker.on(
      "data",
      eachMessage((answer) => {
        const version = asked.get(answer.readInt32BE(0));
        asked.delete(answer.readInt32BE(0));
        client.write(
          withLength(
            version === undefined ? withFronts(answer, fronts) : withVersions(answer, version, door !== undefined),
          ),
        );
      }),
    );
    client.on("error", () => broker.destroy()).on("close", () => broker.destroy());
    broker.on("error", () => client.destroy()).on("close", () => client.destroy());
  };
  return (tls ? createTlsServer(tls, serve) : createServer(serve)).listen(0, "127.0.0.1");
}

/** Kafka's messages are length-prefixed. */
function eachMessage(hear: (message: Buffer) => void): (bytes: Buffer) => void {
  let rest = Buffer.alloc(0);
  return (bytes) => {
    rest = Buffer.concat([rest, bytes]);
    while (rest.length >= 4 && rest.length >= 4 + rest.readInt32BE()) {
      const end = 4 + rest.readInt32BE();
      hear(rest.subarray(4, end));
      rest = rest.subarray(end);
    }
  };
}

function withLength(message: Buffer): Buffer {
  return Buffer.concat([int32(message.length), message]);
}

/** Corrects an ApiVersions response. */
function withVersions(answer: Buffer, version: number, hasLogin: boolean): Buffer {
  const at = answer.indexOf(offered!);
  if (at >= 0) right!.copy(answer, at);
  const isRefused = answer.readInt16BE(4) !== 0;
  if (!hasLogin || isRefused) return answer;
  // From version 3 on, lists have a compact length, and each entry has a terminator.
  if (version < 3)
    return Buffer.concat([
      answer.subarray(0, 6),
      int32(answer.readInt32BE(6) + saslVersions.length),
      ...saslVersions,
      answer.subarray(10),
    ]);
  return Buffer.concat([
    answer.subarray(0, 6),
    Buffer.from([answer[6]! + saslVersions.length]),
    ...saslVersions.flatMap((one) => [one, Buffer.alloc(1)]),
    answer.subarray(7),
  ]);
}

/** Rewrites the advertised addresses to those of the proxies. */
function withFronts(answer: Buffer, fronts: ReadonlyMap<number, number>): Buffer {
  for (let at = answer.indexOf(host); at >= 0; at = answer.indexOf(host, at + 1)) {
    const end = at + host.length;
    const front = end + 4 <= answer.length ? fronts.get(answer.readInt32BE(end)) : undefined;
    if (front !== undefined) answer.writeInt32BE(front, end);
  }
  return answer;
}
