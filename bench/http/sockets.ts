/**
 * Sends requests over Node's sockets, evenly spaced, and does nothing else: the bare minimum. Prints the p99 of how late
 * they were sent, in milliseconds.
 */
import { connect, type Socket } from "node:net";
import { recordLateness } from "./lateness.ts";

const [url, perSecond, seconds] = process.argv.slice(2) as [string, string, string];
const rate = Number(perSecond);
const { host, hostname, port } = new URL(url);
const request = `GET / HTTP/1.1\r\nhost: ${host}\r\n\r\n`;
const buffer = Buffer.allocUnsafeSlow(65_536);
const idle: Socket[] = [];
const lateness = recordLateness(rate, Number(seconds));
const startMs = performance.now();
const everyMs = 2;
const tooLateSeconds = 0.05;
let sent = 0;

function open(): Socket {
  const callback = (): boolean => {
    idle.push(socket);
    return true;
  };
  const socket = connect({ host: hostname, port: Number(port), noDelay: true, onread: { buffer, callback } });
  return socket;
}

function tick(): void {
  const due = ((performance.now() - startMs) * rate) / 1_000;
  // Like a probe, skip requests that are too late.
  sent = Math.max(sent, due - rate * tooLateSeconds);
  for (; sent < due; sent += 1) {
    (idle.pop() ?? open()).write(request, "latin1");
    lateness.add(((due - sent) * 1_000) / rate);
  }
  setTimeout(tick, everyMs);
}

tick();
setTimeout(() => process.stdout.write(String(lateness.p99()), () => process.exit()), Number(seconds) * 1e3);
