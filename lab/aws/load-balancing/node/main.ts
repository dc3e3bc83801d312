/** The program of a load balancer's node. Its arguments are its id, and the socket over which it gets its settings. */
import { connect, type Socket } from "node:net";
import { createInterface } from "node:readline";
import { stackOf } from "../../../errors.ts";
import { createBalancerNode } from "./node.ts";
import type { NodeSettings } from "./settings.ts";

const [id = "", socketPath = ""] = process.argv.slice(2);
if (id === "--check") process.exit(0);

const againMs = 500;
const log = (error: unknown): void => void process.stdout.write(`load balancer: ${stackOf(error)}\n`);

let line: Socket | undefined;
const tellHealth = (): void => void line?.write(`${JSON.stringify(node.health())}\n`);
const node = createBalancerNode({ host: "0.0.0.0", onHealth: tellHealth });
/** One at a time, so that the latest settings win. */
let applied: Promise<void> = Promise.resolve();

function open(): void {
  const socket = connect(socketPath, () => {
    line = socket;
    socket.write(`${id}\n`);
    tellHealth();
  });
  createInterface({ input: socket }).on("line", (text) => {
    applied = applied.then(() => node.apply(JSON.parse(text) as NodeSettings)).catch(log);
  });
  socket.on("error", log);
  socket.on("close", () => {
    line = undefined;
    setTimeout(open, againMs);
  });
}
open();
