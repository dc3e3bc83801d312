import { AwsError } from "../protocol/errors.ts";
import type { Asked, zonalShiftActions } from "./actions.ts";

type Name = keyof typeof zonalShiftActions;

/** By method and path: the names of the path's parameters, and the success status if it isn't 200. */
const routes: readonly {
  readonly method: string;
  readonly path: RegExp;
  readonly name: Name;
  readonly status?: number;
}[] = [
  { method: "POST", path: /^\/zonalshifts$/, name: "StartZonalShift", status: 201 },
  { method: "GET", path: /^\/zonalshifts$/, name: "ListZonalShifts" },
  { method: "PATCH", path: /^\/zonalshifts\/(?<zonalShiftId>[^/]+)$/, name: "UpdateZonalShift" },
  { method: "DELETE", path: /^\/zonalshifts\/(?<zonalShiftId>[^/]+)$/, name: "CancelZonalShift" },
  { method: "GET", path: /^\/managedresources\/(?<resourceIdentifier>[^/]+)$/, name: "GetManagedResource" },
];

export interface Routed {
  readonly name: Name;
  readonly status: number;
  readonly asked: Asked;
}

/**
 * Which call a request is: here it has no name of its own.
 *
 * @param text the body, or the query string of a `GET`
 * @throws AwsError where there is none
 */
export function routeOf(method: string, url: string, text: string): Routed {
  const path = url.split("?", 1)[0]!;
  for (const route of routes) {
    const found = route.method === method ? route.path.exec(path) : null;
    if (!found) continue;
    const inPath = Object.fromEntries(
      Object.entries(found.groups ?? {}).map(([key, value]) => [key, decodeURIComponent(value)]),
    );
    const rest = method === "GET" ? Object.fromEntries(new URLSearchParams(text)) : readBody(text);
    return { name: route.name, status: route.status ?? 200, asked: { ...rest, ...inPath } };
  }
  throw new AwsError("UnknownOperationException", `There is no ${method} ${path} here`, 404);
}

function readBody(text: string): Asked {
  try {
    return JSON.parse(text === "" ? "{}" : text) as Asked;
  } catch (error) {
    throw new AwsError("SerializationException", error instanceof Error ? error.message : String(error));
  }
}
