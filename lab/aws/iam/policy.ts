export interface Question {
  readonly action: string;
  /** An ARN; `*` where AWS can't restrict the action. */
  readonly resource: string;
  /** By condition keys such as `aws:ResourceTag/role`. A missing key is unknown for this call. */
  readonly context: Readonly<Record<string, string | readonly string[]>>;
}

type Texts = string | readonly string[];

export interface PolicyDocument {
  readonly Statement: readonly {
    readonly Effect: string;
    readonly Action: Texts;
    readonly Resource: Texts;
    readonly Condition?: Readonly<Record<string, Readonly<Record<string, Texts>>>>;
  }[];
}

/** The policy simulator's terms: an explicit deny overrides any allow. */
export type Decision = "allowed" | "explicitDeny" | "implicitDeny";

export function isAllowed(policies: readonly PolicyDocument[], question: Question): boolean {
  return decisionOn(policies, question) === "allowed";
}

export function decisionOn(policies: readonly PolicyDocument[], question: Question): Decision {
  const matching = policies
    .flatMap(({ Statement }) => Statement)
    .filter(
      ({ Action, Resource, Condition = {} }) =>
        listOf(Action).some((pattern) => isLike(question.action.toLowerCase(), pattern.toLowerCase())) &&
        listOf(Resource).some((pattern) => isLike(question.resource, pattern)) &&
        Object.entries(Condition).every(([operator, wanted]) =>
          Object.entries(wanted).every(([key, values]) => holds(operator, listOf(values), question.context[key])),
        ),
    );
  if (matching.some(({ Effect }) => Effect === "Deny")) return "explicitDeny";
  return matching.some(({ Effect }) => Effect === "Allow") ? "allowed" : "implicitDeny";
}

export function conditionKeys(policies: readonly PolicyDocument[]): string[] {
  const conditions = policies
    .flatMap(({ Statement }) => Statement)
    .flatMap(({ Condition = {} }) => Object.values(Condition));
  return [...new Set(conditions.flatMap(Object.keys))];
}

const operators: Readonly<Record<string, (value: string, wanted: string) => boolean>> = {
  StringEquals: (value, wanted) => value === literal(wanted),
  StringEqualsIgnoreCase: (value, wanted) => value.toLowerCase() === literal(wanted).toLowerCase(),
  StringLike: isLike,
  ArnLike: isLike,
  Bool: (value, wanted) => value.toLowerCase() === wanted.toLowerCase(),
};

/** @throws Error for an operator that the lab doesn't know: skipping it could allow too much */
function holds(operator: string, wanted: readonly string[], known: Texts | undefined): boolean {
  if (operator === "Null") return wanted.includes(String(known === undefined || known.length === 0));
  const [, each = "", name = "", ifExists] = /^(?:(ForAllValues|ForAnyValue):)?(\w+?)(IfExists)?$/.exec(operator) ?? [];
  const compare = operators[name];
  if (!compare) throw new Error(`the lab's IAM does not know the condition ${operator}`);
  if (ifExists && known === undefined) return true;
  const matches = (value: string): boolean => wanted.some((one) => compare(value, one));
  const values = known === undefined ? [] : listOf(known);
  return each === "ForAllValues" ? values.every(matches) : values.some(matches);
}

/** `*` is any text, `?` any character, and `${$}` a dollar. */
function isLike(value: string, pattern: string): boolean {
  const parts = literal(pattern)
    .replaceAll(/[.+^${}()|[\]\\]/g, String.raw`\$&`)
    .replaceAll("*", ".*")
    .replaceAll("?", ".");
  return new RegExp(`^${parts}$`, "s").test(value);
}

function literal(text: string): string {
  return text.replaceAll("${$}", "$");
}

function listOf(texts: Texts): readonly string[] {
  return typeof texts === "string" ? [texts] : texts;
}
