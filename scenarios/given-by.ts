/** How the user of the running command gives a drill its inputs. Advice must not name an option that the command lacks. */
export interface GivenBy {
  /** `key`: under `set` in a suite or a game day. */
  readonly parameters: "option" | "key";
  /** `folder`: approvals are only found in the approvals folder. */
  readonly approvals: "option" | "folder" | "none";
}

const byOptions: GivenBy = { parameters: "option", approvals: "option" };
let given = byOptions;

/** Called by `adviseWith`, when a command starts. The loader needs this too, and can't import the runner. */
export function noteGivenBy(ways = byOptions): void {
  given = ways;
}

export function approvalsGivenBy(): GivenBy["approvals"] {
  return given.approvals;
}

/** What to write to give a parameter its value: `--set zone=…`, or `set: { zone: … }`. */
export function howToSet(name: string, value = "…"): string {
  return given.parameters === "option" ? `--set ${name}=${value}` : `set: { ${name}: ${value} }`;
}

/** The option or key itself, for a sentence that names no value. */
export function setWord(): string {
  return given.parameters === "option" ? "--set" : "set:";
}
