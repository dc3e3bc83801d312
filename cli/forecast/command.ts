import { allowProtected, command, env, envFrom, json, lab, out, usualEnvironmentFile, yes } from "../options.ts";

export const forecast = command({
  help: `forecast what would break, without breaking anything: what takes each service down, and what makes that likely; by default on the platform of ${usualEnvironmentFile}, or in a temporary lab if there is no such file`,
  runsDrills: true,
  options: {
    env,
    envFrom,
    lab,
    kubeconfig: { value: "<file>", help: "a Kubernetes cluster, in place of an environment file" },
    context: { value: "<name>", help: "the context of the kubeconfig; its current one by default" },
    namespace: {
      value: "<name>",
      help: "where to look if the kubeconfig's user can't read the whole cluster; the context's by default; with --change, the first is also that of manifests that name none",
      repeats: true,
    },
    from: { value: "<file>", help: "a snapshot written by --save, instead of a live platform" },
    save: { value: "<file>", help: "save a snapshot of the platform, to forecast from it anywhere" },
    compare: { value: "<file>", help: "show what has got worse since this snapshot" },
    change: {
      value: "<file>",
      help: "forecast a change before it is applied: a Terraform or OpenTofu plan as JSON, rendered manifests, a folder of them, or - for standard input",
      repeats: true,
    },
    previous: {
      value: "<file>",
      help: "with --change: the manifests before the change, to see what it removes",
      repeats: true,
    },
    accepted: {
      value: "<file>",
      help: "the accepted risks; accepted-risks.yaml next to the environment file by default",
    },
    failOn: {
      value: "<what>",
      help: "exit with 1 when one failure takes a service down, when there is any risk, or when something has got worse",
      choices: ["down", "risk", "worse"],
    },
    json,
    html: { value: "<file>", help: "write it as an HTML page" },
    junit: { value: "<file>", help: "write it as JUnit: a test for each service" },
    sarif: { value: "<file>", help: "write its risks as SARIF, for code review" },
    markdown: { value: "<file>", help: "with --change: write a summary for the pull request" },
    prove: { help: "run the drills that test its most important claims, after asking" },
    yes: { help: `with --prove: ${yes.help}` },
    allowProtected: { ...allowProtected, help: `with --prove: ${allowProtected.help}` },
    out: { ...out, help: "where runs are kept: what they have proved is part of the forecast" },
  },
  platform: ({ kubeconfig, from }) => (kubeconfig === undefined && from === undefined ? {} : undefined),
  action: async (options): Promise<number> => (await import("./forecast.ts")).forecast(options),
});
