import type { Rng } from "../../../runner/core/rng.ts";
import { KubernetesFailure } from "../../../runner/platform/kubernetes/failure.ts";
import type { KubernetesClient } from "../../../runner/platform/kubernetes/client.ts";
import type { FakeKubernetesApi } from "../../runner/fake-kubernetes-api.ts";
import type { Gate, Sent } from "../calls.ts";
import type { Raw } from "../../raw.ts";
import {
  alreadyExists,
  expired,
  forbidden,
  modified,
  noSuchResource,
  notFound,
  readRequest,
  resourceOf,
  StatusError,
  type RequestInfo,
  type Resource,
  type Status,
} from "./kubernetes-api.ts";

export interface KubernetesRequest extends Sent {
  readonly info: RequestInfo;
  readonly body: Raw;
  /** It only wants names and versions, as a watch's checks do. */
  readonly isCheck: boolean;
}

export interface KubernetesAnswer {
  readonly status: number;
  /** A watch's body is a stream. */
  readonly body: object | AsyncIterable<Uint8Array>;
}

/** Whatever limit was requested. */
const mostOnPage = 5;
/** The share of list and watch positions that have expired when they are used. */
const forgottenShare = 0.05;

/** The in-memory cluster behind the API server's protocol, with pages, expired positions, and real error messages. */
export class KubernetesServer {
  readonly #client: Promise<KubernetesClient>;
  readonly #api: FakeKubernetesApi;
  readonly #rng: Rng;
  /** The rest of each paged list, by token. */
  readonly #begun = new Map<string, { readonly items: readonly Raw[]; readonly resourceVersion: string }>();

  constructor({ client, api, rng }: { client: Promise<KubernetesClient>; api: FakeKubernetesApi; rng: Rng }) {
    this.#client = client;
    this.#api = api;
    this.#rng = rng;
  }

  /** @param url without its host */
  read(method: string, url: string, { accept, text }: { accept: string; text: string }): KubernetesRequest {
    const info = readRequest(method, url);
    const body: Raw = text === "" ? {} : JSON.parse(text);
    const isChange =
      method !== "GET" && info.query.get("dryRun") === null && !/^selfsubject/.test(info.target?.plural ?? "");
    return {
      info,
      body,
      isChange,
      action: actionOf(info),
      isCheck: accept.includes("as=PartialObjectMetadataList") || info.verb === "watch",
    };
  }

  async answer(request: KubernetesRequest, gate: Gate, signal: AbortSignal): Promise<KubernetesAnswer> {
    const { target } = request.info;
    const resource = target && resourceOf(target);
    try {
      if (!resource) throw noSuchResource();
      gate.pass();
      const body = await this.#do(request, resource, signal);
      if (request.isChange) gate.done();
      return { status: request.info.verb === "create" ? 201 : 200, body };
    } catch (error) {
      const status = asStatus(error, resource, target?.name);
      return { status: status.code, body: status };
    }
  }

  async #do(
    { info, body, isCheck }: KubernetesRequest,
    resource: Resource,
    signal: AbortSignal,
  ): Promise<KubernetesAnswer["body"]> {
    const { verb, query, target } = info;
    const { subresource } = target!;
    const client = await this.#client;
    const name = target!.name!;
    const namespace = resource.namespaced ? target!.namespace : undefined;
    const ref = { resource: { base: "", name: resource.plural }, namespace, name };
    const whole = (object: object): object => ({ kind: resource.kind, apiVersion: resource.apiVersion, ...object });
    const pod = (options: Raw = {}) => ({
      ref: { namespace: namespace!, name, uid: options.preconditions?.uid },
      graceSeconds: options.gracePeriodSeconds,
    });
    const dryRun = query.get("dryRun") === "All";
    switch (`${verb}${subresource === undefined ? "" : ` ${subresource}`}`) {
      case "list":
        return this.#list(resource, info, namespace, isCheck);
      case "watch":
        return this.#watch(resource, info, namespace, signal);
      case "get": {
        const found = await client.find(ref);
        if (!found) throw notFound(resource, name);
        return whole(found);
      }
      case "create":
        if (resource.plural === "selfsubjectaccessreviews") return whole({ ...body, status: { allowed: true } });
        return whole(await client.create(ref.resource, namespace, body, { dryRun }));
      case "patch":
        return whole(await client.merge(ref, body, { dryRun }));
      case "delete": {
        // The query only counts if there is no body.
        const { ref: one, graceSeconds } = pod(body);
        const options = { graceSeconds, dryRun: body.dryRun?.[0] === "All" };
        await (resource.plural === "pods" ? client.deletePod(one, options) : client.remove(ref, one.uid));
        return success;
      }
      case "create eviction": {
        const { ref: one, graceSeconds } = pod(body.deleteOptions);
        await client.evictPod(one, { graceSeconds, dryRun });
        return success;
      }
      case "patch ephemeralcontainers": {
        const one = { namespace: namespace!, name, uid: body.metadata.uid };
        await client.addEphemeralContainer(one, body.spec.ephemeralContainers[0], { dryRun });
        return success;
      }
      case "patch resize": {
        const {
          metadata: { uid, resourceVersion },
          spec: {
            containers: [container],
          },
        } = body;
        const { limits, requests } = container.resources;
        return whole(
          await client.resizePod(
            { namespace: namespace!, name, uid, resourceVersion },
            container.name,
            { limit: limits.cpu, request: requests?.cpu },
            { dryRun },
          ),
        );
      }
      default:
        throw new Error(
          `${verb} ${resource.plural}${subresource === undefined ? "" : `/${subresource}`} is not simulated`,
        );
    }
  }

  async #list(
    resource: Resource,
    { query }: RequestInfo,
    namespace: string | undefined,
    isCheck: boolean,
  ): Promise<object> {
    const token = query.get("continue");
    const place = token === null ? undefined : this.#begun.get(token);
    if (place && this.#rng.next() < forgottenShare)
      throw expired("The provided continue parameter is too old to display a consistent list result.");
    const { items, resourceVersion } = place ?? (await this.#all(resource, namespace));
    const most = isCheck ? items.length : mostOnPage;
    const next = `after-${items[most - 1]?.metadata.uid}-at-${resourceVersion}`;
    if (items.length > most) this.#begun.set(next, { items: items.slice(most), resourceVersion });
    const page = items.slice(0, most);
    return {
      kind: isCheck ? "PartialObjectMetadataList" : `${resource.kind}List`,
      apiVersion: isCheck ? "meta.k8s.io/v1" : resource.apiVersion,
      metadata: { resourceVersion, ...(items.length > most ? { continue: next } : {}) },
      items: !isCheck ? page : page.length === 0 ? null : page.map(({ metadata }) => ({ metadata })),
    };
  }

  async #all(
    { plural }: Resource,
    namespace: string | undefined,
  ): Promise<{ items: readonly Raw[]; resourceVersion: string }> {
    const { metadata, items } = await this.#api.request<{
      metadata: { resourceVersion: string };
      items: readonly Raw[];
    }>({ verb: "list", resource: plural, namespace, path: "" });
    return { items, resourceVersion: metadata.resourceVersion };
  }

  async #watch(
    { plural }: Resource,
    { query }: RequestInfo,
    namespace: string | undefined,
    signal: AbortSignal,
  ): Promise<AsyncIterable<Uint8Array>> {
    if (this.#rng.next() < forgottenShare) throw expired(`too old resource version: ${query.get("resourceVersion")}`);
    return this.#api.stream(
      { verb: "watch", resource: plural, namespace, path: "", query: Object.fromEntries(query) },
      { signal },
    );
  }
}

const success = { kind: "Status", apiVersion: "v1", metadata: {}, status: "Success" };

/** The client's method names, which the weather may deny. */
function actionOf({ verb, target }: RequestInfo): string {
  const isPod = target?.plural === "pods";
  const names: Readonly<Record<string, string>> = {
    "create eviction": "evictPod",
    "patch ephemeralcontainers": "addEphemeralContainer",
    "patch resize": "resizePod",
    create: "create",
    patch: "merge",
    delete: isPod ? "deletePod" : "remove",
  };
  return names[`${verb}${target?.subresource === undefined ? "" : ` ${target.subresource}`}`] ?? verb;
}

/** @throws anything that is a bug in the simulation rather than a refusal */
function asStatus(error: unknown, resource: Resource | undefined, name = ""): Status {
  if (error instanceof StatusError) return error.status;
  if (!(error instanceof KubernetesFailure) || !resource) throw error;
  return refusalOf(error, resource, name).status;
}

/** Expands the in-memory clients' short errors. */
function refusalOf({ status, reason, message }: KubernetesFailure, resource: Resource, name: string): StatusError {
  if (status === 403) return forbidden(resource, name, 'User "tester" cannot do that');
  if (status === 404) return notFound(resource, name);
  if (status === 409) return reason === "AlreadyExists" ? alreadyExists(resource, name) : modified(resource, name);
  if (reason !== "DisruptionBudget") return new StatusError(status, reason, message);
  return new StatusError(
    status,
    "TooManyRequests",
    "Cannot evict pod as it would violate the pod's disruption budget.",
    { causes: [{ reason, message: "The disruption budget needs more healthy pods than there would be" }] },
  );
}
