import { AuthenticationError, protocolErrorsCodesById, TimeoutError } from "@platformatic/kafka";
import { BadSetting, DeadlineExceeded, messageOf } from "../../../core/index.ts";
import type { FailureKind } from "../../http/index.ts";
import { isOfTls } from "../../tls.ts";
import { causesOf, tlsRefusal } from "../refusals.ts";

/** Kafka's name for an error code, such as `NOT_ENOUGH_REPLICAS`. */
export function errorName(code: number): string {
  return protocolErrorsCodesById[code] ?? `error ${code}`;
}

/** @throws unless the code stands for success */
export function requireSuccess({ errorCode }: { readonly errorCode: number }): void {
  if (errorCode !== 0) throw new Error(errorName(errorCode));
}

/** The library's outer messages only say that a connection failed. */
export function reasonOf(error: unknown): string {
  return messageOf(causesOf(error).at(-1) ?? error);
}

export function failureOf(error: unknown): FailureKind {
  const causes = causesOf(error);
  if (causes.some((one) => one instanceof DeadlineExceeded || one instanceof TimeoutError)) return "timeout";
  if (causes.some(isOfTls)) return "tls";
  if (causes.some((one) => one instanceof AuthenticationError)) return "refused";
  const { syscall } = (causes.at(-1) ?? {}) as NodeJS.ErrnoException;
  return syscall === "getaddrinfo" ? "dns" : syscall === "connect" ? "unreachable" : "reset";
}

/** Why no broker let us in. */
export function connectionError(error: unknown, brokers: readonly string[], tlsAdvice?: string): BadSetting {
  const at = brokers.join(", ");
  const bad = (problem: string, key: string) => new BadSetting(problem, `check ${key}`, undefined, { cause: error });
  const causes = causesOf(error);
  const has = (id: string): boolean => causes.some((one) => "apiId" in one && one.apiId === id);
  if (has("UNSUPPORTED_SASL_MECHANISM") || has("ILLEGAL_SASL_STATE"))
    return bad(`Kafka at ${at} doesn't offer this SASL mechanism`, "events.kafka.sasl.mechanism");
  if (has("SASL_AUTHENTICATION_FAILED"))
    return bad(`Kafka at ${at} refuses the login: wrong username, password or IAM identity`, "events.kafka.sasl");
  const hint =
    failureOf(error) === "reset" ? ` (${tlsAdvice ?? "its listener may need other tls or sasl settings"})` : "";
  return (
    tlsRefusal(error, `Kafka at ${at}`, "events.kafka", tlsAdvice) ??
    bad(`Kafka can't be reached at ${at}: ${reasonOf(error).replace(/\.$/, "")}${hint}`, "events.kafka")
  );
}
