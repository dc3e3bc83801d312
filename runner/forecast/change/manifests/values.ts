/** Reads the fields of objects whose shape has not been checked. */
import { isRecord } from "./parse.ts";

/** @param path its keys may contain dots themselves, as those of labels do */
export function valueAt(value: unknown, path: string): unknown {
  if (!isRecord(value)) return undefined;
  if (Object.hasOwn(value, path)) return value[path];
  const key = Object.keys(value).find((one) => path.startsWith(`${one}.`) && isRecord(value[one]));
  return key === undefined ? undefined : valueAt(value[key], path.slice(key.length + 1));
}

export function itemsAt(value: unknown, path: string): unknown[] {
  const own = valueAt(value, path);
  return Array.isArray(own) ? own : [];
}

export function textAt(value: unknown, path: string): string {
  const own = valueAt(value, path);
  return typeof own === "string" || typeof own === "number" ? String(own) : "";
}
