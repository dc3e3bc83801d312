/** Sends requests over Node's sockets, evenly spaced, and does nothing else: the bare minimum. */
import { connect, type Socket } from "node:net";

const [url, perSecond, seconds] = process.argv.slice(2) as [string, string, string];
const { host, hostname, port } = new URL(url);
const request = `GET / HTTP/1.1\r\nhost: ${host}\r\n\r\n`;
const buffer = Buffer.allocUnsafeSlow(65_536);
const idle: Socket[] = [];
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
  const due = ((performance.now() - startMs) * Number(perSecond)) / 1_000;
  // Like a probe, skip requests that are too late.
  sent = Math.max(sent, due - Number(perSecond) * tooLateSeconds);
  for (; sent < due; sent += 1) (idle.pop() ?? open()).write(request, "latin1");
  setTimeout(tick, everyMs);
}

tick();
setTimeout(() => process.exit(), Number(seconds) * 1e3);
