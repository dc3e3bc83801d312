import { defineWritesProbe } from "../../../kinds/index.ts";
import { hostsOfRequest, requestWarnings, type RequestSpec } from "../../../platform/index.ts";
import { readsByServerId, schema, type Settings } from "./settings.ts";
import { HttpStore } from "./store.ts";

export default defineWritesProbe<Settings>({
  summary: "writes over HTTP, and reads everything back",
  description:
    "Each write has a unique id, which is looked for after the recovery. The SLOs `lossless`, `duplicates` and `rpo` judge what was found, and the other SLOs judge whether the writes succeeded and how long they took.",
  notes: [
    "The writes stay in the service, so use a test account.",
    "`duplicates` needs a read that shows every copy: a list, or a search by `{{uuid}}` that returns a list or a `read.count`. With any other kind of read, the drill is refused before its first fault.",
    "You can also read a write back by the id that your server gave it (see `write.id`). After a failover, a server may reuse the id of a lost write. The response therefore also has to contain the write's `{{uuid}}`.",
    "The environment's `traffic.maxRate` has to allow `rate` × (`retries` + 2), because each write is sent, may be retried, and is read back once.",
  ],
  example: {
    write: { url: "http://shop.example.com/orders", body: '{"ref":"{{uuid}}"}' },
    read: { url: "http://shop.example.com/orders?ref={{uuid}}" },
  },
  schema,
  hosts: ({ write, read }) => [...new Set([...hostsOfRequest(write), ...hostsOfRequest(read)])],
  requests: ({ write, read }) => [write, read],
  address: ({ write }) => write.url,
  leaves: ({ write }) => `by ${write.method} ${write.url}, which firedrill does not remove`,
  duplicates: {
    maySee: (spec) => !readsByServerId(spec),
    remedy: "let read.url list all writes, or search by {{uuid}} for a list or a read.count, or remove the SLO",
  },

  preflight({ write, read }) {
    const { caveats, warnings } = warningsOf(write);
    return { caveats, warnings: [...warnings, ...warningsOf(read).warnings] };
  },

  async connect(spec, { world, clock, timeoutMs }, throttle) {
    const http = await world.http();
    const [writer, reader] = [http.requester(spec.write), http.requester(spec.read)];
    await Promise.all([writer.ready(), reader.ready()]);
    return new HttpStore({ spec, writer, reader, throttle, clock, timeoutMs });
  },
});

/** Here, `{{id}}` is a placeholder too. */
function warningsOf(request: RequestSpec): ReturnType<typeof requestWarnings> {
  return requestWarnings(JSON.parse(JSON.stringify(request).replaceAll("{{id}}", "{{uuid}}")) as RequestSpec);
}
