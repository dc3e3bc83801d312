// The request handlers of the shop's Express services.
import { setTimeout as wait } from "node:timers/promises";
import express from "express";

const { REDIS_URL, GRACEFUL_SHUTDOWN, DRAIN_SECONDS = "2" } = process.env;
const redis = REDIS_URL && new (await import("ioredis")).Redis(REDIS_URL, { maxRetriesPerRequest: 1 });

const app = express();
app.get("/healthz", (_, response) => response.send("ok\n"));
app.all(["/cart", "/search", "/reviews"], async (request, response) => {
  await wait(100 + Math.random() * 200);
  response.json({ visits: redis ? await redis.incr(request.path) : null });
});
const server = app.listen(8080);
server.keepAliveTimeout = 65_000;

// It asks callers to reconnect, then stops listening and finishes the open requests.
if (GRACEFUL_SHUTDOWN === "true") {
  process.on("SIGTERM", () => {
    server.prependListener("request", (_, response) => response.setHeader("connection", "close"));
    setTimeout(() => server.close(() => process.exit(0)), DRAIN_SECONDS * 1000);
  });
}
