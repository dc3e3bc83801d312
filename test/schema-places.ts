import type { SchemaKind } from "../cli/reference/command.ts";
import { shippedSchema } from "./shipped-schema.ts";

type Schema = Record<string, unknown>;
/** A key, a file with a value only there, and the kinds that lead to it. */
export interface Place {
  readonly key: string;
  /** The kind of the probe or fault that it is in. */
  readonly kind?: unknown;
  /** Whether its schema takes a text of any form. */
  readonly isFreeText: boolean;
  readonly file: (value: string) => unknown;
}

/** Every place where a file of this kind can have a value. A record has the one name `some`. */
export async function placesIn(name: string): Promise<Place[]> {
  const whole = (await shippedSchema(name as SchemaKind)) as Schema;
  const below = (schema: Schema, kind: object = {}): Place[] => {
    const {
      $ref,
      properties = {},
      items,
      additionalProperties: values,
      anyOf = [],
      oneOf = [],
      allOf = [],
    } = schema as {
      $ref?: string;
      properties?: Record<string, Schema>;
      items?: unknown;
      additionalProperties?: unknown;
      anyOf?: Schema[];
      oneOf?: Schema[];
      allOf?: Schema[];
    };
    const named = (
      properties["kind"] ?? (schema["if"] as { properties?: Record<string, Schema> } | undefined)?.properties?.["kind"]
    )?.["const"];
    const own = named === undefined ? kind : { kind: named };
    const under = (key: string, child: unknown, wrap: (value: unknown) => unknown): Place[] =>
      typeof child !== "object" || child === null
        ? []
        : [
            { key: "", isFreeText: isFreeText(child as Schema), file: (value: string): unknown => value } as Place,
            ...below(child as Schema),
          ].map((one) => ({
            ...own,
            ...one,
            key: `${key}${one.key}`,
            file: (value) => wrap(one.file(value)),
          }));
    const same = [
      ...anyOf,
      ...oneOf,
      ...allOf,
      schema["then"],
      $ref && (whole["$defs"] as Schema)[$ref.split("/").at(-1)!],
    ].filter((one) => one !== undefined) as Schema[];
    return [
      ...Object.entries(properties).flatMap(([key, child]) =>
        under(`.${key}`, child, (value) => ({ ...own, [key]: value })),
      ),
      ...under("[]", items, (value) => [value]),
      ...under(".some", values, (value) => ({ some: value })),
      ...same.flatMap((one) => below(one, own)),
    ];
  };
  return [...new Map(below(whole).map((place) => [JSON.stringify(place.file("")), place])).values()];
}

function isFreeText(schema: Schema): boolean {
  const { type, pattern, anyOf, oneOf, $ref } = schema as {
    type?: unknown;
    pattern?: string;
    anyOf?: Schema[];
    oneOf?: Schema[];
    $ref?: string;
  };
  if (anyOf ?? oneOf) return (anyOf ?? oneOf)!.some(isFreeText);
  if ($ref !== undefined || "enum" in schema || "const" in schema || "allOf" in schema) return false;
  return [type ?? "string"].flat().includes("string") && new RegExp(pattern ?? "", "u").test("Any text, of any form.");
}
