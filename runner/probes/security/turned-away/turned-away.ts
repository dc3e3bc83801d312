import { z } from "zod";
import { requestSchema, requestShape } from "../../../../scenarios/traffic.ts";
import { rate } from "../../../../scenarios/values.ts";
import type { Answer, Clock } from "../../../core/index.ts";
import { defineProbe, markHeader, requireRequests } from "../../../kinds/index.ts";
import { hostsOfRequest, valueOfWindow, type RequestWindow, type Sender } from "../../../platform/index.ts";

const schema = z.strictObject({
  url: requestShape.url,
  rate: rate.prefault("40/s").describe("The rate of marked requests"),
  ordinary: rate.prefault("10/s").describe("The rate of unmarked requests, which must succeed"),
  refusal: z
    .strictObject({
      status: z.int().min(400).max(599).default(403).describe("Its status"),
      body: z
        .string()
        .min(1)
        .default("403 Forbidden")
        .describe("Text in its body, so that a response from the service is not mistaken for a refusal"),
    })
    .prefault({})
    .describe("How the firewall refuses a request; defaults to what AWS WAF does on a load balancer"),
});
type Spec = z.output<typeof schema>;

const ruleKind = "edge-rule";
const defaults = { everyMs: 250, timeoutMs: 5_000 };

export default defineProbe<Spec>({
  summary: "checks that marked requests are refused at the edge",
  description: `It sends requests marked with the run's \`${markHeader}\` header, and ordinary ones. The result is good while the firewall refuses all marked requests and the ordinary ones succeed. In a drill with the fault \`${ruleKind}\`, the probe expects marked requests to be refused from the injection until the undo.`,
  example: { url: "http://shop.example.com/", rate: "40/s" },
  schema,
  traits: {
    wording: { failed: "the firewall handled requests wrongly", still: "the firewall still handled requests wrongly" },
    sendsRequests: true,
  },
  traffic: ({ url, rate: marked, ordinary }) => ({
    hosts: hostsOfRequest({ url, proxy: undefined, headers: {} }),
    perSecond: marked + ordinary,
  }),
  requests: ({ url }) => [{ url }],
  defaults,
  streamRate: (spec) => Math.min(spec.rate, spec.ordinary),

  preflight: (spec, { name }) => requireEnough(spec, name),

  async open(spec, { world, run, name, clock, inForce }) {
    requireEnough(spec, name);
    const { url, rate: marked, ordinary, refusal } = spec;
    const http = await world.http();
    const answerOf = (window: RequestWindow): Answer => valueOfWindow(window, 0);
    const hasToBeRefused = (sentMs: number): boolean =>
      inForce(ruleKind)?.some(({ fromMs, toMs }) => fromMs <= sentMs && clock.now() <= toMs) ?? true;
    return {
      streams: [],
      requests: [
        {
          name: `${name}/marked`,
          sender: onlyWhile(
            hasToBeRefused,
            http.sender(requestSchema.parse({ url, headers: { [markHeader]: run.id }, expect: refusal })),
            clock,
          ),
          perSecond: marked,
          answerOf,
        },
        { name: `${name}/ordinary`, sender: http.sender(requestSchema.parse({ url })), perSecond: ordinary, answerOf },
      ],
      close: async () => {},
    };
  },
});

/** Before the rule is added and after it is removed, any response will do. */
function onlyWhile(counts: (sentMs: number) => boolean, sender: Sender, clock: Clock): Sender {
  return {
    send(done, ...rest) {
      const sentMs = clock.now();
      return sender.send(
        (outcome, ...told) => done(outcome === "unknown" || counts(sentMs) ? outcome : "ok", ...told),
        ...rest,
      );
    },
    close: () => sender.close(),
  };
}

function requireEnough(
  { rate: marked, ordinary, every: everyMs = defaults.everyMs }: Spec & { every?: number | undefined },
  name: string,
): void {
  requireRequests(name, Math.min(marked, ordinary), everyMs);
}
