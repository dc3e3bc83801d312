import { fieldLabels } from "../reports/words/verdict/fields.ts";
import type { JudgedRun, VerdictFields } from "../runner/judging/index.ts";

/** A verdict's headline, and then a line such as `Impact: no request failed` for each line of its fields. */
export function verdictText({ headline, fields = {} }: Pick<JudgedRun["verdict"], "headline" | "fields">): string {
  const lines = Object.entries(fieldLabels).flatMap(([key, label]) =>
    (fields[key as keyof VerdictFields] ?? []).map((line) => `${label}: ${line}`),
  );
  return [headline, ...lines].join("\n");
}
