import { z } from "zod";

/**
 * A part of a report, before and after `reports/words` has added its words. In a report, the facts behind the words are
 * optional: earlier versions didn't write them.
 */
export function part<Keys extends z.ZodRawShape, Facts extends z.ZodRawShape, Words extends z.ZodRawShape>({
  keys,
  facts,
  words,
}: {
  keys: Keys;
  facts: Facts;
  words: Words;
}) {
  return {
    facts: z.object({ ...keys, ...facts }),
    report: z
      .object(facts)
      .partial()
      .extend({ ...keys, ...words }),
  };
}

/** Always written now, but missing from reports of earlier versions. */
export function added<T extends z.ZodType>(schema: T): T {
  return schema.optional() as z.ZodType as T;
}
