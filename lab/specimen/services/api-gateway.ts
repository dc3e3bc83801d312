import { setTimeout as sleep } from "node:timers/promises";
import { noRetryBudget } from "./event-settings.ts";
import { isAccount, NoAnswer, notFound, ok, refused, type Service, type Surroundings } from "./service.ts";
import { createStatements } from "./statements.ts";

/** What can be reached from outside, by the first part of the path. */
const routes = ["accounts", "cards", "pots", "feed", "payments"];

const passed = {
  up: ["content-type", "idempotency-key", "accept"],
  down: ["content-type", "x-served-by", "x-version", "idempotent-replayed", "l5d-err"],
};

/** Sends each request to the service of its path; a part of it, as SHIFT says, to a new version. */
export const apiGateway = ({ mesh, env }: Surroundings): Service => {
  const shifts = shiftsIn(env.SHIFT ?? "");
  const statements = statementsIn({ mesh, env });
  return async (asked) => {
    const { method, path, segments, headers: context, body } = asked;
    const [route = ""] = segments;
    if (route === "statements") return statements(asked);
    if (!routes.includes(route)) return notFound(asked);
    const service = shifted(route, shifts, Math.random());
    const answer = await mesh.call(service, { method, path, context, headers: only(passed.up, context), body });
    return { status: answer.status, body: answer.body, headers: only(passed.down, answer.headers) };
  };
};

/** `GET /statements/:account`, with `?budget` for a client that has a retry budget. It runs in the gateway's pods. */
function statementsIn({ mesh, env }: Surroundings): Service {
  const order = createStatements({
    now: () => performance.now(),
    sleep,
    async readAccount(account) {
      try {
        return (await mesh.call("accounts", { path: `/accounts/${account}`, context: {} })).status === 200;
      } catch (error) {
        if (error instanceof NoAnswer) return false;
        throw error;
      }
    },
  });
  return async (asked) => {
    const [, account] = asked.segments;
    if (!isAccount(account)) return notFound(asked);
    const hasBudget = asked.path.endsWith("?budget") && env.WRONG !== noRetryBudget;
    return (await order(account, hasBudget)) ? ok({ account }) : refused(503, "the statement was not ready in time");
  };
}

const only = (
  names: readonly string[],
  headers: Readonly<Record<string, string | string[] | undefined>>,
): Record<string, string> =>
  Object.fromEntries(names.flatMap((name) => (typeof headers[name] === "string" ? [[name, headers[name]]] : [])));

interface Shift {
  readonly service: string;
  readonly to: string;
  readonly percent: number;
}

/** Reads `accounts-v2:10,feed-v3:1`: a tenth of the requests for `accounts` go to `accounts-v2`. */
export function shiftsIn(text: string): Shift[] {
  return text
    .split(",")
    .map((part) => part.trim())
    .filter(Boolean)
    .map((part) => {
      const [, service, version, number] = /^([a-z][a-z-]*)-(v\d+):(\d+(?:\.\d+)?)$/.exec(part) ?? [];
      const percent = Number(number);
      if (service === undefined || percent > 100)
        throw new Error(`SHIFT is "${text}"; give a service's version and a percentage, such as accounts-v2:10`);
      return { service, to: `${service}-${version}`, percent };
    });
}

/**
 * The name under which a request for a service is sent.
 *
 * @param chance from 0 up to, but excluding, 1
 */
export function shifted(service: string, shifts: readonly Shift[], chance: number): string {
  let above = 0;
  for (const shift of shifts) {
    if (shift.service !== service) continue;
    above += shift.percent;
    if (chance * 100 < above) return shift.to;
  }
  return service;
}
