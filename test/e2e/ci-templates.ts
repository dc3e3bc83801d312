// The scripts of the templates in deploy/ci/, as their CI systems would run them.
import assert from "node:assert/strict";
import { parse } from "yaml";
import { root, textAt } from "../scratch.ts";

export type Tree = { readonly [key: string]: Tree } & readonly Tree[] & string;

/** What a template would run and which variables it would set, with its defaults. */
export interface Template {
  readonly script: string;
  /** What runs afterwards, even after a cancel. */
  readonly cleanup?: string;
  readonly variables: Record<string, string>;
  /** The names of its variables. */
  readonly names: { readonly suite: string; readonly env: string; readonly baseline: string };
}

export const read = (path: string): string => textAt(root, "deploy/ci", path);
export const yaml = (path: string): Tree => parse(read(path)) as Tree;
const plain = { suite: "SUITE", env: "ENVIRONMENT", baseline: "BASELINE" };

/** Fills in `${{ inputs.x }}`, `$(params.x)` and the like. */
function filled(
  env: Readonly<Record<string, string>>,
  pattern: RegExp,
  values: Readonly<Record<string, string>>,
): Record<string, string> {
  return Object.fromEntries(
    Object.entries(env).map(([name, text]) => {
      const key = pattern.exec(text)?.[1];
      if (key === undefined) return [name, text];
      assert.ok(key in values, `${name} is ${text}, which nobody declares`);
      return [name, values[key]!];
    }),
  );
}

/** A container of firedrill's image, which has only its entrypoint, and no shell. */
export function ofImage(
  { command, args }: Tree,
  parameter: RegExp,
  values: Readonly<Record<string, string>>,
): Template {
  const [, entrypoint] = /^ENTRYPOINT (.*)$/m.exec(textAt(root, "deploy/Dockerfile"))!;
  assert.deepEqual(command, JSON.parse(entrypoint!));
  const variables: Record<string, string> = { FIREDRILL: "firedrill" };
  const words = [...args!].map((word) => {
    const text = (word as string).replaceAll(parameter, (_, name: string) => {
      assert.ok(name in values, `${word} is of ${name}, which nobody declares`);
      const variable = name.toUpperCase().replace("-", "_");
      variables[variable] = values[name]!;
      return `$${variable}`;
    });
    return `"${text.replace(/(^|=)\/runs\b/, "$1$RUNS")}"`;
  });
  return {
    script: `exec $FIREDRILL ${words.join(" ")}`,
    variables,
    names: { suite: "SUITE", env: "ENV", baseline: "BASELINE" },
  };
}

const byName = (list: Tree): Record<string, string> =>
  Object.fromEntries([...list].map((one) => [one["name"] as string, (one["value"] ?? one["default"] ?? "") as string]));

export function githubAction(path: string): Template {
  const { inputs, runs } = yaml(path);
  const step = runs!["steps"]![0]!;
  assert.equal(runs!["using"], "composite");
  const values = Object.fromEntries(Object.entries(inputs!).map(([name, input]) => [name, input["default"] ?? ""]));
  // A job without a matrix is job 1 of 1.
  const own = {
    "strategy.job-index": "0",
    "strategy.job-total": "1",
    ...Object.fromEntries(Object.entries(values).map(([name, value]) => [`inputs.${name}`, value])),
  };
  const template = {
    script: step["run"]!,
    variables: filled(step["env"]!, /^\$\{\{ ([\w.-]+) \}\}$/, own),
    names: plain,
  };
  const after = runs!["steps"]![1];
  if (!after) return template;
  assert.equal(after["if"], "always()");
  for (const [name, value] of Object.entries(after["env"]!))
    assert.equal(value, name === "JOB" ? `\${{ steps.${step["id"]!}.outputs.job }}` : step["env"]![name]);
  const cleanup = `JOB=$(sed -n 's/^job=//p' "$GITHUB_OUTPUT")\n${after["run"]!}`;
  return { ...template, cleanup };
}

export function gitlabJob(path: string, name: string): Template {
  const job = yaml(path)[name]!;
  return {
    script: [...job["script"]!].join("\n"),
    cleanup: [...(job["after_script"] ?? [])].join("\n"),
    variables: Object.fromEntries(Object.entries(job["variables"]!)),
    names: { suite: "FIREDRILL_SUITE", env: "FIREDRILL_ENV", baseline: "FIREDRILL_BASELINE" },
  };
}

export const templates: Record<string, () => Template> = {
  "the GitHub Action": () => githubAction("github/action.yml"),
  "the GitLab template": () => {
    assert.equal(yaml("gitlab.yml")[".firedrill-gate"]!["artifacts"]!["reports"]!["junit"], "firedrill-junit.xml");
    return gitlabJob("gitlab.yml", ".firedrill-gate");
  },
  "the Jenkins stage": () => {
    const text = read("Jenkinsfile");
    const [script, cleanup] = [...text.matchAll(/script: '''\n(.*?)'''/gs)].map((match) => match[1]!);
    const variables = Object.fromEntries(
      [...text.matchAll(/(?:name: '|^ {4})(\w+)(?:', defaultValue:| =) '([^']*)'/gm)].map((match) => [
        match[1]!,
        match[2]!,
      ]),
    );
    for (const pair of ["{}", "()"])
      assert.equal(
        text.split(pair.slice(0, 1)).length,
        text.split(pair.slice(1)).length,
        `as many on both sides: ${pair}`,
      );
    return { script: script!, cleanup: cleanup!, variables, names: plain };
  },
  "the Argo workflow template": () => {
    const { kind, spec } = yaml("argo-workflow-template.yaml");
    assert.equal(kind, "WorkflowTemplate");
    const template = [...spec!["templates"]!].find(({ name }) => name === spec!["entrypoint"])!;
    return ofImage(
      template["container"]!,
      /\{\{workflow\.parameters\.([\w-]+)\}\}/g,
      byName(spec!["arguments"]!["parameters"]!),
    );
  },
  "the Tekton task": () => {
    const { kind, spec } = yaml("tekton-task.yaml");
    assert.equal(kind, "Task");
    const [clear, gate, receipts, after] = [...spec!["steps"]!];
    assert.deepEqual(
      [gate!["onError"], receipts!["onError"], receipts!["args"]],
      ["continue", "continue", ["verify", "--receipts"]],
    );
    assert.deepEqual(byName(after!["env"]!), {
      EXIT_CODE: "$(steps.step-gate.exitCode.path)",
      RESULT: "$(results.exit-code.path)",
    });
    const { script, variables, names } = ofImage(gate!, /\$\(params\.([\w-]+)\)/g, byName(spec!["params"]!));
    return {
      // The trap makes this shell wait for the gate, as Tekton's entrypoint does.
      script: `${clear!["script"]!}trap : TERM; code=0\n(${script}) || code=$?\nprintf %s "$code" > code\n${after!["script"]!}`,
      variables: { ...variables, EXIT_CODE: "code", RESULT: "result" },
      names,
    };
  },
};

/** A template that is set up for the checkout of `ciRunner()`. */
export function configured(template: Template, inputs: Readonly<Record<string, string>> = {}): Template {
  const { names, variables } = template;
  const given = Object.entries(inputs).map(([input, value]) => {
    const name = [input, `FIREDRILL_${input}`].find((one) => one in variables);
    return [name ?? assert.fail(`the template has no input ${input}`), value] as const;
  });
  return {
    ...template,
    variables: { ...variables, [names.suite]: "drill.yaml", [names.env]: "env.yaml", ...Object.fromEntries(given) },
  };
}
