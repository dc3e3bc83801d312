import { renderXml } from "./xml.ts";

export type Protocol = "ec2" | "query";
export type AnyProtocol = Protocol | "json" | "rest";

export class AwsError extends Error {
  override readonly name = "AwsError";
  readonly code: string;
  readonly status: number;
  readonly details: Readonly<Record<string, string>>;

  constructor(code: string, message: string, status = 400, details: Readonly<Record<string, string>> = {}) {
    super(message);
    this.code = code;
    this.status = status;
    this.details = details;
  }
}

export function jsonError(error: AwsError): string {
  return JSON.stringify({ __type: error.code, message: error.message, ...error.details });
}

export function renderError(protocol: Protocol, error: AwsError, requestId: string, xmlns: string | undefined): string {
  if (protocol === "ec2") {
    const body = { Errors: { Error: { Code: error.code, Message: error.message } }, RequestID: requestId };
    return `<?xml version="1.0" encoding="UTF-8"?>\n${renderXml("Response", body, "item")}`;
  }
  const type = error.status >= 500 ? "Receiver" : "Sender";
  const body = { Error: { Type: type, Code: error.code, Message: error.message }, RequestId: requestId };
  return renderXml("ErrorResponse", body, "member", xmlns);
}

export const dryRunOperation = (): AwsError =>
  new AwsError("DryRunOperation", "Request would have succeeded, but DryRun flag is set.", 412);

export const missingParameter = (name: string): AwsError =>
  new AwsError("MissingParameter", `The request must contain the parameter ${name}`);

export const invalidParameterValue = (message: string): AwsError => new AwsError("InvalidParameterValue", message);

/** Auto Scaling's error for a missing, malformed or unknown parameter value. */
export const validationError = (message: string): AwsError => new AwsError("ValidationError", message);
