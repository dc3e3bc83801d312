/** A plan holds sensitive values in clear text, and doesn't mark every copy: `tags_all` repeats `tags` unmarked. */
import { at, fieldsOf, isObject, listOf, type Fields } from "./plan.ts";
import { hasMark } from "./values.ts";

/** A shorter value occurs in other texts by chance, so it only counts as a whole. */
const minLength = 4;

export interface Secrets {
  occurIn(text: string): boolean;
  /** A value as JSON, without the texts and numbers that hold one. */
  mask(value: unknown): string;
  /** Hides the `for_each` keys that hold one. Different addresses stay different. */
  redact(address: string): string;
}

export function secretsOf(plan: Fields, priorState: readonly Fields[]): Secrets {
  let values: Set<string> | undefined;
  let lengths: number[] = [];
  const hidden = new Map<string, number>();
  const occurIn = (text: string): boolean => {
    if (!values) {
      values = sensitiveValues(plan, priorState);
      lengths = [...new Set([...values].map(({ length }) => length))].filter((length) => length >= minLength);
    }
    for (const length of lengths)
      for (let start = 0; start + length <= text.length; start += 1)
        if (values.has(text.slice(start, start + length))) return true;
    return values.has(text);
  };
  return {
    occurIn,
    mask: (value) =>
      JSON.stringify(value, (_, one: unknown) =>
        (typeof one === "string" || typeof one === "number") && occurIn(String(one)) ? "(sensitive)" : one,
      ),
    redact: (address) =>
      address.replace(/\["((?:[^"\\]|\\.)*)"\]/g, (whole, key: string) => {
        if (!occurIn(key)) return whole;
        if (!hidden.has(key)) hidden.set(key, hidden.size + 1);
        return `[(sensitive ${hidden.get(key)})]`;
      }),
  };
}

function sensitiveValues(plan: Fields, priorState: readonly Fields[]): Set<string> {
  const found = new Set<string>();
  const collect = (value: unknown, marks: unknown): void => {
    if (isObject(value)) {
      if (marks === true) for (const key in value) collect(value[key], true);
      else if (isObject(marks)) for (const key in marks) if (hasMark(marks[key])) collect(value[key], marks[key]);
    } else if (marks === true && value !== "" && (typeof value === "string" || typeof value === "number")) {
      const text = String(value);
      if (found.has(text)) return;
      // Also as an address escapes it.
      found.add(text).add(
        JSON.stringify(text)
          .slice(1, -1)
          .replace(/([$%])\{/g, "$1$1{"),
      );
    }
  };
  const deferred = listOf(plan.deferred_changes).map((one) => fieldsOf(one).resource_change);
  const changes = [...listOf(plan.resource_changes), ...listOf(plan.resource_drift), ...deferred].map(
    (one) => fieldsOf(one).change,
  );
  for (const change of [...changes, ...Object.values(fieldsOf(plan.output_changes))].map(fieldsOf)) {
    collect(change.before, change.before_sensitive);
    collect(change.after, change.after_sensitive);
  }
  for (const { values, sensitive_values } of priorState) collect(values, sensitive_values);
  const collectVariables = (module: unknown, inputs: unknown): void => {
    for (const [name, declared] of Object.entries(fieldsOf(fieldsOf(module).variables))) {
      const { value, constant_value } = fieldsOf(fieldsOf(inputs)[name]);
      collect([value, constant_value, fieldsOf(declared).default], fieldsOf(declared).sensitive);
    }
    for (const call of Object.values(fieldsOf(fieldsOf(module).module_calls)).map(fieldsOf))
      collectVariables(call.module, call.expressions);
  };
  collectVariables(at(plan, "configuration.root_module"), plan.variables);
  return found;
}
