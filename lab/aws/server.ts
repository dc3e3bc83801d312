import { randomUUID } from "node:crypto";
import type { IncomingMessage, ServerResponse } from "node:http";
import { finished } from "node:stream/promises";
import type { CallLog } from "./calls.ts";
import type { Caller, Cloud } from "./cloud.ts";
import { isReadOnly, type Trail } from "./cloudtrail/trail.ts";
import { actionNamed, checkParameters, renderAnswer, renderFailure, serviceOf } from "./forms.ts";
import { AwsError, dryRunOperation } from "./protocol/errors.ts";
import { Params } from "./protocol/params.ts";

import type { Replica } from "./replica.ts";
import { checkRights } from "./rights.ts";
import { answerBucketCall, bucketCallOf, type BucketCall } from "./s3.ts";
import { arc, cloudTrail, s3, ssm, waf, type Service } from "./services.ts";
import { createWeather, type Weather } from "./weather.ts";
import { routeOf, zonalShiftActions } from "./zonal-shift.ts";
import { messageOf } from "../errors.ts";

const largestBodyBytes = 1_048_576;

/** Answers the calls of all services on one address. Never rejects: whatever fails becomes an answer. */
export function createHandler(
  cloud: Cloud,
  calls: CallLog,
  trail: Trail,
  replica: Replica,
): (request: IncomingMessage, response: ServerResponse) => void {
  const weather = createWeather(cloud);
  return (request, response) => {
    if (weather.isDown()) return void request.socket.resetAndDestroy();
    const at = new Date();

    const requestId = randomUUID();
    const called: Called = {
      service: undefined,
      action: "",
      caller: undefined,
      params: undefined,

      status: 200,
    };
    answer({ cloud, weather, trail, replica }, request, requestId, called)
      .then(
        (body) => ({ status: called.status, body, error: undefined }),
        (error: unknown) => {
          const shown = toAwsError(cloud, error, called.action);
          return { status: shown.status, body: renderFailure(called.service, shown, requestId), error: shown };
        },
      )
      .then(({ status, body, error }) => {
        const { service, action, caller, params } = called;
        const userAgent = request.headers["user-agent"] ?? "";
        calls.add({ service: service?.name ?? "", action, principal: caller?.arn, status });
        // Unknown callers and unknown actions leave no trail.
        if (service && caller && Object.hasOwn(service.actions, action)) {
          const sourceAddress = request.socket.remoteAddress ?? "";
          trail.add({
            at,
            service: service.name,
            protocol: service.protocol,
            action,
            caller,
            sourceAddress,
            userAgent,
            requestId,
            params,
            error,
          });
        }
        const sent = weather.spoil({ status, body });
        response.writeHead(sent.status, {
          "content-type": service?.protocol === "json" ? "application/x-amz-json-1.1" : "text/xml;charset=UTF-8",
          "x-amzn-requestid": requestId,
          "content-length": Buffer.byteLength(sent.body),
        });
        response.end(sent.body);
      })
      .catch((error: unknown) => cloud.trouble(`the answer to ${called.action} could not be sent`, error));
  };
}

interface Called {
  service: Service | undefined;
  action: string;
  caller: Caller | undefined;
  params: Params | undefined;

  status: number;
}

interface Parts {
  readonly cloud: Cloud;
  readonly weather: Weather;
  readonly trail: Trail;
  readonly replica: Replica;
}

/** Fills `called` as it learns more, so that a failure is answered in the right protocol and logged under its name. */
async function answer(parts: Parts, request: IncomingMessage, requestId: string, called: Called): Promise<string> {
  const text = await readText(request);
  const credential = readCredential(request.headers.authorization);
  const target = request.headers["x-amz-target"];
  if (typeof target === "string")
    return answerJson(parts, { target, text, accessKeyId: credential?.accessKeyId }, called);
  if (credential?.service === s3.name)
    return answerBuckets(
      parts,
      { method: request.method ?? "", url: request.url ?? "", body: text },
      credential.accessKeyId,
      called,
    );
  if (credential?.service === arc.name)
    return answerRest(parts, request, { text, accessKeyId: credential.accessKeyId }, called);
  const { cloud, weather, replica } = parts;
  const form = new URLSearchParams(text);
  called.action = form.get("Action") ?? "";
  const service = serviceOf(form.get("Version"), credential?.service);
  called.service = service;
  if (service === undefined)
    throw new AwsError("NoSuchVersion", `The requested version ( ${form.get("Version") ?? ""} ) is not valid`);
  if (credential === undefined) throw unsigned(service);
  const caller = callerOf(cloud, credential.accessKeyId);
  called.caller = caller;
  const action = actionNamed(service, called.action);
  const params = Params.parse(service.protocol, form);
  called.params = params;
  await weather.hit(service);
  checkParameters(action, params);
  checkRights(cloud, caller, service.protocol, {
    service: service.name,
    action: called.action,
    params,
    needs: action.needs?.(cloud, params) ?? [],
  });
  // An authorisation only, as in AWS: nothing else of the call is looked at.
  if (service.protocol === "ec2" && params.boolean("DryRun") === true && !cloud.sabotage.isOn("dry-run-ignored"))
    throw dryRunOperation();
  if (!isReadOnly(called.action)) replica.beforeChange();
  const result = await action.run(replica.seenBy(called.action, caller), params, caller);

  return renderAnswer(service, called.action, result, requestId);
}

async function answerJson(
  { cloud, weather, trail }: Parts,
  {
    target,
    text,
    accessKeyId,
  }: { readonly target: string; readonly text: string; readonly accessKeyId: string | undefined },
  called: Called,
): Promise<string> {
  const [, prefix = "", own] = /^(AmazonSSM|AWSWAF_20190729)\.(\w+)$/.exec(target) ?? [];
  const service = prefix === "" ? cloudTrail : prefix === "AmazonSSM" ? ssm : waf;
  const name = own ?? /(?:^|\.)CloudTrail_20131101\.(\w+)$/.exec(target)?.[1] ?? target;
  called.service = service;
  called.action = name;
  if (accessKeyId === undefined) throw unsigned(service);
  called.caller = callerOf(cloud, accessKeyId);
  if (!Object.hasOwn(service.actions, name))
    throw new AwsError("UnknownOperationException", `${target} is not an operation here`);
  await weather.hit(service);
  let body: unknown;
  try {
    body = JSON.parse(text === "" ? "{}" : text);
  } catch (error) {
    throw new AwsError("SerializationException", messageOf(error));
  }
  if (cloud.sabotage.isDenied(`${service.name}:${name}`))
    throw new AwsError(
      "AccessDeniedException",
      `User: ${called.caller.arn} is not authorized to perform: ${service.name}:${name}`,
    );
  if (service === cloudTrail)
    return JSON.stringify(cloudTrail.actions[name as keyof typeof cloudTrail.actions](trail, body));
  const actions: Readonly<Record<string, (cloud: Cloud, body: object) => object>> =
    service === ssm ? ssm.actions : waf.actions;
  return JSON.stringify(actions[name]!(cloud, body as object));
}

async function answerBuckets(
  { cloud, weather, replica }: Parts,
  call: BucketCall,
  accessKeyId: string,
  called: Called,
): Promise<string> {
  const { action, name } = bucketCallOf(call);
  const caller = callerOf(cloud, accessKeyId);
  const params = Params.parse("query", new URLSearchParams({ Bucket: name }));
  Object.assign(called, { service: s3, action, caller, params });
  await weather.hit(s3);
  checkRights(cloud, caller, "query", { service: s3.name, action, params, needs: [] });
  if (!isReadOnly(action)) replica.beforeChange();
  const { status, body } = answerBucketCall(cloud, call);
  called.status = status;
  return body;
}

async function answerRest(
  { cloud, weather }: Parts,
  { method = "", url = "" }: IncomingMessage,
  { text, accessKeyId }: { readonly text: string; readonly accessKeyId: string },
  called: Called,
): Promise<string> {
  called.service = arc;
  const { name, status, asked } = routeOf(method, url, text);
  Object.assign(called, { action: name, status, caller: callerOf(cloud, accessKeyId) });
  await weather.hit(arc);
  if (cloud.sabotage.isDenied(`${arc.name}:${name}`))
    throw new AwsError(
      "AccessDeniedException",
      `User: ${called.caller!.arn} is not authorized to perform: ${arc.name}:${name}`,
      403,
    );
  return JSON.stringify(zonalShiftActions[name](cloud, asked));
}

async function readText(request: IncomingMessage): Promise<string> {
  if (request.method === "GET") return request.url?.split("?", 2)[1] ?? "";
  const chunks: Buffer[] = [];
  let sizeBytes = 0;
  // Read an oversized body to its end: an answer sent earlier may be lost with the connection.
  request.on("data", (chunk: Buffer) => {
    sizeBytes += chunk.byteLength;
    if (sizeBytes <= largestBodyBytes) chunks.push(chunk);
  });
  await finished(request);
  if (sizeBytes > largestBodyBytes)
    throw new AwsError("RequestEntityTooLarge", "The request is larger than 1 MiB", 413);
  return Buffer.concat(chunks).toString("utf8");
}

/** `AWS4-HMAC-SHA256 Credential=<key>/<date>/<region>/<service>/aws4_request, …`. The signature isn't checked. */
function readCredential(
  authorization: string | undefined,
): { readonly accessKeyId: string; readonly service: string | undefined } | undefined {
  const match = /Credential=([^/,\s]+)\/[^/,]*\/[^/,]*\/([^/,]*)/.exec(authorization ?? "");
  return match === null ? undefined : { accessKeyId: match[1]!, service: match[2] };
}

function callerOf(cloud: Cloud, accessKeyId: string): Caller {
  const role = cloud.roles.get(accessKeyId);
  // A session's name has no path.
  const arn =
    role === undefined
      ? `arn:aws:iam::${cloud.accountId}:user/${accessKeyId}`
      : `arn:aws:sts::${cloud.accountId}:assumed-role/${role.split("/").at(-1)}/${accessKeyId}`;
  return { arn, userId: accessKeyId };
}

function unsigned(service: Service): AwsError {
  return service.protocol === "ec2"
    ? new AwsError("AuthFailure", "AWS was not able to validate the provided access credentials", 401)
    : new AwsError("MissingAuthenticationToken", "Request is missing Authentication Token", 403);
}

function toAwsError(cloud: Cloud, error: unknown, action: string): AwsError {
  if (error instanceof AwsError) return error;
  if (isHangUp(error)) return new AwsError("RequestTimeout", "The caller hung up before the request was complete");
  cloud.trouble(`${action} failed`, error);
  return new AwsError("InternalError", "An internal error has occurred", 500);
}

const isHangUp = (error: unknown): boolean =>
  error instanceof Error &&
  "code" in error &&
  (error.code === "ECONNRESET" || error.code === "ERR_STREAM_PREMATURE_CLOSE");
