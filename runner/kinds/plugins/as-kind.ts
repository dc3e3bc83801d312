/** Makes a kind of a probe that is written against the public contract. The engine then treats it like any other. */
import { z } from "zod";
import { observersSchema } from "../../../scenarios/observers.ts";
import type { Path } from "../../../scenarios/yaml-tree.ts";
import {
  ExpectedError,
  maskForEchoes,
  messageOf,
  quoteFor,
  truncated,
  type Mask,
  type ProbeWording,
} from "../../core/index.ts";
import { credentialsAt, hasPrivateResponses, privateValuesOf } from "../../environment/index.ts";
import { workingFamilies } from "../../platform/index.ts";
import { hostPort, splitHostPort, type CheckResult, type ProbePlugin } from "../plugin.ts";
import { defineProbe, type Probe, type ProbeContext } from "../probe.ts";
import { withService } from "../service-probes.ts";
import { protocolServices } from "../service-requests.ts";
import { defineWritesProbe, writesDefaults } from "../writes/define.ts";
import { asStore, type OpenPlugin } from "./as-store.ts";
import { credentialSource, type CredentialSource, type IssuedCredentials } from "./credentials.ts";
import { askingEachAddress } from "./each-address.ts";
import { settingsAmong } from "../lifecycle/steps.ts";
import type { Description } from "./protocol.ts";
import {
  inspect,
  openSession,
  type Inspection,
  type Operation,
  type OperationResult,
  type Services,
  type Session,
  type Settings,
} from "./session.ts";

interface OpenSession extends Session {
  /** For a probe in another process: resolves once that has shown that it isn't blocked. */
  ping?(): Promise<void>;
  onBug?(error: unknown): void;
}

/** A probe's functions, wherever they run. */
interface Implementation extends Omit<Description, "schema"> {
  readonly shape: z.ZodRawShape;
  readonly runsInObservers: boolean;
  readonly asksEachAddress?: true;
  inspect(settings: Settings, path: Path): Inspection;
  /** @param isPrivate one of its addresses gives responses that must not be recorded */
  open(settings: Settings, context: ProbeContext, isPrivate: boolean): Promise<OpenSession>;
}

/** One of firedrill's own, which runs in this process. Its settings are parsed twice, so its schema has no transforms. */
// oxlint-disable-next-line typescript/no-explicit-any
export function builtInKind(probe: ProbePlugin<any>): Probe {
  const kind = asKind({
    ...(probe as ProbePlugin),
    shape: (probe.schema as z.ZodObject).shape,
    hasAddresses: probe.addresses !== undefined,
    runsInObservers: true,
    inspect: (settings, path) => inspect(probe, settings, path),
    asksEachAddress: true,
    async open(settings, { world, clock }, isPrivate) {
      const dnsServer = world.environment.dns?.server;
      const session = openSession(probe, settings, { dnsServer, quote: quoteFor({ isPrivate }) });
      const server = hostPort.safeParse(inspect(probe, settings, []).addresses[0]).data;
      return server ? askingEachAddress(session, workingFamilies(splitHostPort(server).port, clock)) : session;
    },
  });
  const service = protocolServices[probe.name];
  return service ? withService(kind, service) : kind;
}

export function asKind(probe: Implementation): Probe {
  const { shape, summary = "is a probe from a plugin", description, example = {} } = probe;
  const defaults = { everyMs: 200, timeoutMs: 1000, ...probe.defaults };
  const settingsOf = (spec: object): Settings => settingsAmong(spec, shape);
  const inspected = (spec: object): Inspection => {
    const found = probe.inspect(settingsOf(spec), []);
    if (found.problems[0]) throw new ExpectedError(`${probe.name}: ${found.problems[0][2]}`);
    return found;
  };
  const common = {
    summary,
    description,
    example,
    schema: z.strictObject({ ...shape, ...(probe.runsInObservers && { observers: observersSchema }) }),
    validate: (spec: object, path: Path) => probe.inspect(settingsOf(spec), path).problems,
    requests: (spec: object) => inspected(spec).requests,
    preflight: async (spec: object) => ({ caveats: [inspected(spec).caveat ?? []].flat() }),
  };
  async function open(spec: object, context: ProbeContext): Promise<OpenPlugin> {
    const { name, traffic, credentials } = context.world.environment;
    if (probe.hasAddresses && !traffic)
      throw new ExpectedError(`environment ${name} has no traffic section, which this needs`);
    const { addresses } = inspected(spec);
    const isPrivate = addresses.some((one) =>
      credentialsAt(one, credentials).some(([, host]) => hasPrivateResponses(host)),
    );
    const session = await probe.open(settingsOf(spec), context, isPrivate);
    const mask = maskForEchoes(privateValuesOf(settingsOf(spec), common.schema), context.world.mask);
    const access = { addresses, logIn: credentialSource(context.world), mask };
    return {
      call: (signal, operation, minTimeoutMs = 0) =>
        checkOnce(session, access, signal, {
          ...context,
          timeoutMs: Math.max(minTimeoutMs, context.timeoutMs),
          operation,
        }),
      close: () => session.close(),
    };
  }
  const { store, wording } = probe;
  if (store)
    return defineWritesProbe<object>({
      ...common,
      defaults: { ...writesDefaults, ...probe.defaults },
      ...(wording && { traits: { wording } }),
      ...(probe.hasAddresses && { hosts: (spec) => inspected(spec).addresses }),
      leaves: () => `by the plugin ${probe.name}, which firedrill does not remove`,
      duplicates: {
        maySee: () => store.seesDuplicates,
        remedy: "set seesDuplicates in the plugin if its readBack returns every copy, or remove the SLO",
      },
      connect: async (spec, context, throttle) => asStore(await open(spec, context), store.seesDuplicates, throttle),
    });
  return defineProbe<{ readonly every?: unknown }>({
    ...common,
    defaults,
    isClient: true,
    traits: { wording: wording ?? defaultWording(probe.name) },
    ...(probe.hasAddresses && {
      traffic: (spec, observers = 1) => ({
        hosts: inspected(spec).addresses,
        perSecond: (Math.max(1, observers) * 1000) / Number(spec.every ?? defaults.everyMs),
        ...(probe.asksEachAddress && { isPerAddress: true }),
      }),
    }),
    sideEffect: (spec) => (inspected(spec).writes ? "writes" : undefined),
    async open(spec, context) {
      const { call, close } = await open(spec, context);
      return { streams: [{ name: context.name, check: (signal) => call(signal) }], close };
    },
  });
}

function defaultWording(name: string): ProbeWording {
  return {
    failed: `${name} checks failed`,
    stalled: `${name} checks stalled`,
    still: `${name} checks were still failing`,
    fine: `no ${name} check failed`,
  };
}

interface Access {
  readonly addresses: readonly string[];
  readonly logIn: CredentialSource;
  readonly mask: Pick<Mask, "text">;
  /** A check that asks for none uses those of an earlier one, as on a connection that was kept. */
  latest?: IssuedCredentials;
}

const maxReasonLength = 200;

/** A check that times out is bad, so one that waits for a login or a blocked plugin becomes unknown just before. */
async function checkOnce(
  session: OpenSession,
  access: Access,
  timedOut: AbortSignal,
  { world, clock, timeoutMs, operation }: ProbeContext & { readonly operation: Operation | undefined },
): Promise<OperationResult> {
  const excused = Promise.withResolvers<CheckResult>();
  const controller = new AbortController();
  const excuse = (why: string): void => {
    excused.resolve({ value: "unknown", why });
    controller.abort();
  };
  const onTimeout = (): void => excuse("cancelled");
  let [logins, isBlocked, wasLoginSlow] = [0, false, false];
  let issued = access.latest;
  const timers = [
    clock.schedule(clock.now() + timeoutMs / 2, () => {
      wasLoginSlow = logins > 0;
      isBlocked = session.ping !== undefined;
      session.ping?.().then(() => (isBlocked = false), excused.reject);
    }),
    clock.schedule(clock.now() + timeoutMs * 0.95, () => {
      if (isBlocked) excuse("the plugin is blocked");
      else if (wasLoginSlow || logins > 0) excuse("the login took too long");
    }),
  ];
  timedOut.addEventListener("abort", onTimeout);
  const services: Services = {
    resolve: async (host) => (await world.dns()).addresses(host, controller.signal),
    async credentials(address, { tls = true } = {}) {
      if (!access.addresses.includes(address))
        throw new Error(`it asked for the credentials of ${address}, which its addresses function does not return`);
      logins += 1;
      try {
        issued = await access.logIn(address, tls);
        access.latest = issued;
        return issued.credentials;
      } catch (error) {
        excuse(messageOf(error));
        throw error;
      } finally {
        logins -= 1;
      }
    },
  };
  const checked = session.check(controller.signal, services, operation);
  const returned = await Promise.race([excused.promise, checked]).catch((error: unknown): CheckResult => {
    session.onBug?.(error);
    return { value: "unknown", why: messageOf(error) };
  });
  timedOut.removeEventListener("abort", onTimeout);
  for (const cancel of timers) cancel();
  const result: OperationResult = issued?.settle(returned) ?? returned;
  if (result.value === "good") return result;
  const failureKind = result.denied ? "denied" : result.failureKind;
  return {
    value: result.value,
    ...(result.isRefused && { isRefused: true }),
    ...(result.value === "bad" && result.failure && { failure: result.failure }),
    ...(result.value === "bad" && failureKind && { failureKind }),
    why: truncated(access.mask.text(result.why).replaceAll(/\s+/g, " ").trim(), maxReasonLength),
  };
}
