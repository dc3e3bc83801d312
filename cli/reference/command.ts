import { quoted } from "../../scenarios/shell.ts";
import { command, env, json, lab } from "../options.ts";

export const schemaKinds = ["drill", "environment", "gameday", "suite", "report"] as const;
export type SchemaKind = (typeof schemaKinds)[number];

export const list = command({
  takes: "<faults|probes|drills> [words...]",
  choices: ["faults", "probes", "drills"],
  hint: (words) => ["to find a drill: firedrill list drills", ...words.map(quoted)].join(" "),
  help: "list faults, probes or drills, with a line on each; words narrow the list: firedrill list drills etcd leader",
  options: {
    tag: { value: "<tag>", help: "for drills: only those with this tag", repeats: true },
    all: { help: "for drills: include the lab's and the survey's own, as --json does" },
    fits: {
      help: "for drills: show which ones the platform can run, and why it can't run the others; plans each one and touches nothing",
    },
    env: { ...env, help: "an environment file: adds the kinds of its plugins, or is the platform for --fits" },
    lab: { ...lab, help: `with --fits: ${lab.help}`, needs: "fits" },
    json,
  },
  platform: ({ fits }) => (fits ? {} : undefined),
  action: async (options, what: "faults" | "probes" | "drills", words: string[]): Promise<number> =>
    (await import("./list.ts")).listCommand(what, words, options),
});

export const explain = command({
  takes: "<name>",
  help: `explain a fault or a probe: its keys, what undoes it, the permissions it needs, and an example; a drill: what it does and needs, and how to run it; one key of a file, such as environment.limits; or all keys of a file: ${schemaKinds.join(", ")}`,
  completes: "kinds",
  options: {
    schema: { help: "print the file's JSON Schema, with which editors check and complete it" },
    env: { ...env, help: "an environment file, for the probes and faults of its plugins" },
  },
  action: async (options, name: string): Promise<number> =>
    (await import("./explain.ts")).explainCommand(name, schemaKinds, options.schema, options.env),
});

export const schema = command({
  takes: "[kind]",
  choices: schemaKinds,
  help: "the former name of firedrill explain --schema",
  options: {},
  action: (_options, kind: string = "drill") => explain.action({ schema: true }, kind as never),
});

export const completion = command({
  takes: "[shell]",
  choices: ["bash", "zsh"],
  help: 'print a script that completes commands, options and names in bash (the default) or zsh: eval "$(firedrill completion bash)"',
  options: {},
  action: async (_options, shell?: string): Promise<void> =>
    (await import("./completion.ts")).completionCommand(shell, schemaKinds),
});
