// The shop's dependency.
import { createServer } from "node:http";

createServer((_request, response) => response.setHeader("reviews-pid", process.pid).end("5 stars")).listen(
  7081,
  "127.0.0.1",
  () => console.log("reviews listens on port 7081"),
);
