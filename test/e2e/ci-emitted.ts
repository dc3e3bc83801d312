// The commands that `gameday schedule --emit` writes, with their absolute paths moved into the runner's folder.
import assert from "node:assert/strict";
import { parse } from "yaml";
import type { Raw } from "../raw.ts";
import { put, textAt } from "../scratch.ts";
import type { Runner, Variables } from "./ci-runner.ts";
import { expectEnded } from "./firedrill.ts";

export interface Job {
  readonly script: string;
  readonly cleanup?: string;
  readonly variables: Variables;
}

/** @param secrets what the scheduler's own store of secrets holds */
export async function emitted(
  runner: Runner,
  target: string,
  flags = "",
  secrets: Variables = {},
): Promise<Job & { readonly sweep?: string }> {
  const to = `${runner.folder}/emitted`;
  const from = `--image registry.invalid/firedrill --source git+https://git.invalid/firedrill#${"a".repeat(40)}`;
  const emit = `firedrill gameday schedule day.yaml --env env.yaml --emit ${target} --to ${to} ${from} ${flags}`;
  expectEnded(0, [emit], await runner.step(emit, secrets).ended);
  const moved = (line: string): string =>
    `cd ${to}; exec ${line.replaceAll(/\/etc\/firedrill(\/often)?/g, `${to}/config`).replaceAll("/var/lib", to)}`;
  if (target === "systemd") {
    const command = (unit: string): string => moved(/^ExecStart=(.*)/m.exec(textAt(to, `${unit}.service`))![1]!);
    return { script: command("firedrill-often"), sweep: command("firedrill-often.sweep"), variables: secrets };
  }
  if (target === "kubernetes") {
    const { containers, volumes } = parse(textAt(to, "cron-jobs.yaml")).spec.jobTemplate.spec.template.spec;
    const { stringData, data = stringData } = parse(textAt(to, "config.yaml"));
    for (const { key, path } of (volumes[0].secret ?? volumes[0].configMap).items) put(to, `config/${path}`, data[key]);
    return { script: moved(`firedrill ${containers[0].args.join(" ")}`), variables: secrets };
  }
  const jobs = (name: string): Raw => parse(textAt(to, `.github/workflows/${name}.yaml`)).jobs;
  const [run, cleanup] = jobs("firedrill-often").schedule.steps.filter((step: Raw) => step.env);
  assert.deepEqual([cleanup.if, cleanup.env], ["always()", run.env]);
  const variables = Object.fromEntries(
    Object.entries<string>(run.env).map(([name, text]) => [
      name,
      text.replaceAll(/\$\{\{ (\w+)\.(\w+).*?\}\}/g, (_, of, key) => (of === "secrets" ? secrets[key]! : "1")),
    ]),
  );
  return {
    script: run.run,
    cleanup: cleanup.run,
    variables,
  };
}
