// A real server that loses, doubles and lags on request, and knows the truth. It shares no code with the runner.
import { createServer, type IncomingMessage } from "node:http";
import { text } from "node:stream/consumers";
import { afterTest, listen } from "../../../scratch.ts";

interface Row {
  readonly id: number;
  readonly ref: string;
}
type Response = readonly [status: number, body?: unknown, headers?: Record<string, string>];
const pageSize = 10;

export class PaymentsApi {
  url = "";
  rows: Row[] = [];
  readonly acknowledged = new Set<string>();
  readonly requests: IncomingMessage[] = [];
  honoursKeys = true;
  /** How many of the next new payments are booked, but get a 502. */
  failAfterBooking = 0;
  /** What reads see, if not the current rows. */
  replica: Row[] | undefined;
  intercept: (request: IncomingMessage) => Response | undefined = () => undefined;

  static async start(): Promise<PaymentsApi> {
    const api = new PaymentsApi();
    const server = createServer((request, response) => {
      api.requests.push(request);
      const answer = (sent: string): void => {
        const [status, body = {}, headers] =
          api.intercept(request) ??
          (request.method === "POST" ? api.#book(sent) : api.#read(new URL(request.url!, api.url)));
        response.writeHead(status, headers).end(typeof body === "string" ? body : JSON.stringify(body));
      };
      text(request).then(answer, () => response.destroy());
    });
    api.url = `http://127.0.0.1:${await listen(server)}`;
    afterTest(() => server.close().closeAllConnections());
    return api;
  }

  /** Forgets the newest rows, and hands their ids out again. */
  failOver(count: number): void {
    this.rows = this.rows.slice(0, -count);
  }

  lost(): string[] {
    return [...this.acknowledged].filter((ref) => !this.rows.some((row) => row.ref === ref)).sort();
  }

  doubled(): string[] {
    return [...Map.groupBy(this.rows, ({ ref }) => ref)].flatMap(([ref, all]) => (all.length > 1 ? [ref] : [])).sort();
  }

  #book(body: string): Response {
    const { ref } = JSON.parse(body) as Row;
    const known = this.rows.find((row) => row.ref === ref);
    const row = known && this.honoursKeys ? known : { id: (this.rows.at(-1)?.id ?? 0) + 1, ref };
    if (row !== known) this.rows.push(row);
    if (!known && this.failAfterBooking-- > 0) return [502];
    this.acknowledged.add(ref);
    return [201, { payment: row }, { location: `${this.url}/payments/${row.id}` }];
  }

  #read({ pathname, searchParams }: URL): Response {
    const rows = this.replica ?? this.rows;
    const [, route, key] = pathname.split("/");
    const matches = rows.filter(({ id, ref }) => key === ref || key === String(id));
    const from = Number(searchParams.get("from"));
    const [page, next] = [rows.slice(from, from + pageSize), from + pageSize < rows.length ? from + pageSize : null];
    const routes: Record<string, Response> = {
      payments: key === undefined ? [200, rows] : matches[0] ? [200, matches[0]] : [404],
      status: matches[0] ? [200, "booked"] : [404],
      search: [200, matches],
      wrapped: [200, { data: matches }],
      echo: [200, { query: key, data: matches, total: matches.length }],
      linked: [
        200,
        page,
        next ? { link: `</linked>; rel="first", <http://127.0.0.1:1/linked?from=${next}>; rel="next"` } : {},
      ],
      paged: [200, { data: page, cursor: next, next: next && `/paged?from=${next}` }],
      newest: [200, rows.slice(-pageSize)],
      anything: [200, "<html>Welcome</html>"],
    };
    return routes[route!] ?? [404];
  }
}
