// Node autoscalers serve metrics on all addresses, so each gets a network of its own. This runs in there, and
// passes the API server's port on to a socket file. Arguments: port, socket file, command.
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { connect, createServer, type NetConnectOpts, type Server } from "node:net";

export function relayTo(destination: NetConnectOpts): Server {
  return createServer({ noDelay: true }, (client) => {
    const server = connect(destination).on("error", () => client.destroy());
    client
      .on("error", () => server.destroy())
      .pipe(server)
      .pipe(client);
  });
}

if (process.argv[1] === import.meta.filename) {
  const [port, path, ...command] = process.argv.slice(2);
  execFileSync("ip", ["link", "set", "lo", "up"]);
  await once(relayTo({ path: path! }).listen(Number(port), "127.0.0.1"), "listening");
  await once(spawn("setpriv", ["--pdeathsig", "KILL", ...command], { stdio: "inherit" }), "exit");
  process.exit(1);
}
