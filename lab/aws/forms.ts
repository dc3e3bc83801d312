import type { Action } from "./protocol/action.ts";
import { AwsError, jsonError, renderError } from "./protocol/errors.ts";
import { checkListLimits } from "./protocol/list-limits.ts";
import type { Params } from "./protocol/params.ts";
import { renderXml, type XmlObject } from "./protocol/xml.ts";
import { services, type FormService, type Service } from "./services.ts";

const everywhere = [
  "Action",
  "Version",
  "DryRun",
  "AWSAccessKeyId",
  "Signature",
  "SignatureMethod",
  "SignatureVersion",
  "Timestamp",
];

/** The version identifies the service; the signature's scope does if the version is missing or unknown. */
export function serviceOf(version: string | null, scope: string | undefined): FormService | undefined {
  return (
    services.find((service) => service.version === version) ??
    (version === null ? services.find((service) => service.name === scope) : undefined)
  );
}

export function actionNamed(service: FormService, name: string): Action {
  if (name === "") throw new AwsError("MissingAction", "The request is missing an action parameter");
  const action = Object.hasOwn(service.actions, name) ? service.actions[name] : undefined;
  if (action === undefined)
    throw new AwsError("InvalidAction", `The action ${name} is not valid for this web service.`);
  return action;
}

export function checkParameters(action: Action, params: Params): void {
  const known = [...action.parameters, ...(action.accepted ?? []), ...everywhere];
  const unknown = params.names().find((name) => !known.includes(name) && !name.startsWith("X-Amz-"));
  if (unknown !== undefined) throw new AwsError("UnknownParameter", `The parameter ${unknown} is not recognized`);
  checkListLimits(action.limits, params);
}

export function renderAnswer(service: Service, action: string, result: XmlObject, requestId: string): string {
  if (service.protocol === "ec2") {
    const root = renderXml(`${action}Response`, { requestId, ...result }, "item", service.xmlns);
    return `<?xml version="1.0" encoding="UTF-8"?>\n${root}`;
  }
  const body = { [`${action}Result`]: result, ResponseMetadata: { RequestId: requestId } };
  return renderXml(`${action}Response`, body, "member", service.xmlns);
}

export function renderFailure(service: Service | undefined, error: AwsError, requestId: string): string {
  const { protocol = "query", xmlns } = service ?? {};
  if (protocol === "rest")
    return renderXml("Error", { Code: error.code, Message: error.message, RequestId: requestId }, "member");
  return protocol === "json" ? jsonError(error) : renderError(protocol, error, requestId, xmlns);
}
