/** Calls a fault's own functions, in the plugin's process. */
import { z } from "zod";
import { asJson } from "../../lifecycle/steps.ts";
import type { FaultPlugin } from "../../plugin.ts";
import { faultMethods, type FaultCall, type FaultDescription, type FaultReply, type Remote } from "../protocol.ts";
import { parseReturned } from "../session.ts";

const line = z.string().regex(/^\P{C}{1,500}$/u);
const targetsSchema = z.array(
  z.object({
    name: line,
    id: line.optional(),
    labels: z.record(z.string(), z.string()).optional(),
    zone: z.string().optional(),
    address: z.string().optional(),
  }),
);

export function describeFault(fault: FaultPlugin, schema: FaultDescription["schema"]): FaultDescription {
  // Its functions are left out on the way, as JSON has none.
  return { ...fault, schema, methods: faultMethods.filter((method) => fault[method] !== undefined) };
}

export async function callFault(
  fault: FaultPlugin,
  { method, settings, context }: FaultCall,
  signal: AbortSignal,
  remote: Remote,
): Promise<FaultReply> {
  const sent: Promise<unknown>[] = [];
  const send = (service: string, argument: unknown): Promise<unknown> => {
    const reply = remote(service, argument);
    sent.push(reply);
    return reply;
  };
  const tell = (service: string) => (text: unknown) => void sent.push(remote(service, String(text)));
  const services = {
    ...(method === "prepare" && { refuse: tell("refuse") }),
    ...(method === "undo" && { note: tell("note") }),
    ...(method === "inject" && {
      note: tell("note"),
      spare: tell("spare"),
      save: (state: unknown) => send("save", asJson(state, "what it saved")),
    }),
  };
  const returned: unknown = await fault[method]!(fault.schema.parse(settings), {
    ...context,
    ...services,
    signal,
  } as never);
  await Promise.all(sent);
  switch (method) {
    case "targets":
      return {
        returned: parseReturned(
          "it",
          returned,
          targetsSchema,
          'a list such as [{ name: "db", labels: { tier: "1" } }], with strings as values',
        ),
      };
    case "describe":
      return { returned: parseReturned("it", returned, z.string(), "a string") };
    case "prepare":
    case "isActive":
      return { returned: asJson(returned, "what it returned") };
    case "inject":
    case "undo":
      return typeof returned === "string" ? { returned } : {};
  }
}
