// A product page with two optional parts, each fetched through a proxy. Only one of them has a timeout.
import { createServer } from "node:http";

const optional = (url, signal) =>
  fetch(url, { signal })
    .then((response) => response.text())
    .catch(() => "unavailable");

createServer((request, response) => response.end(request.url === "/reviews" ? "5 stars" : "in stock")).listen(
  7084,
  "127.0.0.1",
);

createServer((_request, response) => {
  const reviews = optional("http://127.0.0.1:7085/reviews", AbortSignal.timeout(500));
  const stock = optional("http://127.0.0.1:7086/stock");
  Promise.all([reviews, stock]).then((parts) => response.end(`Teapot: ${parts.join(", ")}\n`), console.error);
}).listen(7083, "127.0.0.1", () => console.log("shop listens on port 7083"));
