/**
 * A server in a process of its own that answers at once, and costs little: it shares two processors with its client.
 * Prints its port.
 */
import { createServer, type AddressInfo } from "node:net";

const answer = "HTTP/1.1 200 OK\r\ncontent-type: text/plain\r\ncontent-length: 2\r\n\r\nok";
const end = "\r\n\r\n";

const server = createServer({ noDelay: true }, (socket) => {
  let begun = "";
  socket.setEncoding("latin1").on("data", (text: string) => {
    const requests = (begun + text).split(end);
    begun = requests.pop()!;
    if (requests.length > 0) socket.write(answer.repeat(requests.length), "latin1");
  });
  socket.on("error", () => socket.destroy());
});
server.listen({ port: 0, host: "127.0.0.1", backlog: 4_096 }, () =>
  process.stdout.write(`${(server.address() as AddressInfo).port}\n`),
);
