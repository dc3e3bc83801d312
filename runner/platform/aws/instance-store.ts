/** The storage and accelerator series, and the first generations, have local disks without saying so in their names. */
const byDefault = /^(?:(?:d|f|g|gr|h|hs|i|im|is|p|trn)\d|(?:c1|c3|cc2|cr1|dl1|m[123]|r3|x1e?|mac-m4|mac-m4pro)$)/;
const exceptions: readonly string[] = ["g5g", "p3"];
/** In the other series, a `d` follows the generation: `m5d`, `r6idn`. */
const asOption = /^[a-z]+\d+[a-z]*d/;

/**
 * Whether machines of an instance type, such as `i4i.large`, have instance store. No call on an instance reports that,
 * and DescribeInstanceTypes would need another permission, so this goes by AWS's naming convention.
 */
export function hasInstanceStore(type: string): boolean {
  const [family = ""] = type.split(".");
  return !exceptions.includes(family) && (byDefault.test(family) || asOption.test(family));
}
