import { z } from "zod";

// The building blocks of the journal and report schemas.

export const text = z.string();
export const number = z.number();
/** Present and true, or left out. */
export const flag = z.literal(true).optional();
export const counts = z.record(text, number);

export function list<T extends z.ZodType>(item: T): z.ZodType<readonly z.output<T>[]> {
  return z.array(item);
}

/** Something that is declared elsewhere and only passed on: just the given keys are checked. */
export function passedOn<T>(keys: z.ZodRawShape): z.ZodType<T> {
  return z.looseObject(keys) as z.ZodType as z.ZodType<T>;
}

/** One kind of fact: a code, what it means, and its figures. */
export function fact<Code extends string>(code: Code, means: string): z.ZodObject<{ code: z.ZodLiteral<Code> }>;
export function fact<Code extends string, Figures extends z.ZodRawShape>(
  code: Code,
  means: string,
  figures: Figures,
): z.ZodObject<{ code: z.ZodLiteral<Code> } & Figures>;
export function fact(code: string, means: string, figures: z.ZodRawShape = {}): z.ZodObject {
  return z.object({ code: z.literal(code), ...figures }).describe(means);
}

/** @param id what the JSON Schema and the docs call them */
export function oneOf<Facts extends readonly [z.ZodObject, ...z.ZodObject[]]>(
  id: string,
  description: string,
  facts: Facts,
): z.ZodType<z.output<Facts[number]>> {
  return z.discriminatedUnion("code", facts).meta({ id, description }) as z.ZodType as z.ZodType<
    z.output<Facts[number]>
  >;
}
