/** Writes to each endpoint every 20 ms over Node's HTTP/2, and does nothing else: the bare minimum. */
import { connect } from "node:http2";

/** A gRPC frame with `PutRequest { key: "k" }`. */
const put = Buffer.from("00000000030a016b", "hex");
const headers = { ":method": "POST", ":path": "/etcdserverpb.KV/Put", "content-type": "application/grpc" };

for (const [index, endpoint] of process.argv.slice(2).entries()) {
  const session = connect(endpoint);
  // Spread over the interval, as a probe's streams are.
  setTimeout(() => setInterval(() => session.request(headers).resume().end(put), 20), 2 * index);
}
