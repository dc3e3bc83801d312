/** The settings of a LitmusChaos experiment: its environment variables, and its engine's application. */
import { labelsIn, others, ownSetup, type Piece } from "./experiment.ts";
import { isEmpty, type Field } from "./fields.ts";

export interface Settings {
  readonly engine: Field;
  /** The experiment's entry in the engine. */
  readonly source: Field;
  /** The value of an environment variable. */
  variable(name: string): Field;
  /** Returns the default of the experiment's chart, and notes that it was assumed. */
  chartDefault<T>(name: string, value: T): T;
  number(name: string, chartDefault: number): number;
  /** Accounts for the defaults that were used, and for the variables that were never asked for. */
  close(): void;
}

const setupVariables: ReadonlySet<string> = new Set([
  "AWS_SHARED_CREDENTIALS_FILE",
  "CONTAINER_RUNTIME",
  "INSTANCE_ID",
  "LIB",
  "LIB_IMAGE",
  "LIB_IMAGE_PULL_POLICY",
  "SOCKET_PATH",
  "STATUS_CHECK_DELAY",
  "STRESS_IMAGE",
  "TC_IMAGE",
]);

export function settingsOf(engine: Field, source: Field): Settings {
  const env = source.at("spec", "components", "env");
  const entries = new Map(env.items().map(({ field }) => [field.text("name") ?? "", field]));
  const asked = new Set<string>();
  const assumed: string[] = [];
  const settings: Settings = {
    engine,
    source,
    variable(name) {
      asked.add(name);
      const entry = entries.get(name);
      if (entry?.at("valueFrom").value !== undefined) entry.reject(`write the value of ${name} here`, "valueFrom");
      return entry?.at("value") ?? env.at(name);
    },
    chartDefault(name, value) {
      assumed.push(`${name}=${String(value)}`);
      return value;
    },
    number: (name, value) => settings.variable(name).number() ?? settings.chartDefault(name, value),
    close() {
      if (assumed.length > 0) source.assume(`${assumed.join(", ")}, as in the default ChaosExperiment of Litmus 3`);
      for (const [name, entry] of entries) {
        if (asked.has(name) || (isEmpty(entry.at("value").value) && isEmpty(entry.at("valueFrom").value))) continue;
        if (setupVariables.has(name)) entry.ignore(`${name}: ${ownSetup}`);
        else entry.leave(`a drill has nothing like ${name}`);
      }
    },
  };
  return settings;
}

/** Litmus hits one target if the share is zero, and rounds down as a drill does. */
export function shareOf(field: Field, defaultPercent = 0): number | string {
  const percent = field.number() ?? defaultPercent;
  if (percent <= 0) return 1;
  return percent >= 100 ? "all" : `${percent}%`;
}

const workloadKinds = ["deployment", "statefulset", "daemonset", "replicaset"];

/**
 * The pods of an engine's application, as Litmus 2 (`appinfo`) and 3 (`selectors`) have it, or why they can't be
 * selected.
 *
 * @param pick says how many are hit, and is only called if that is open
 */
export function podsOf(
  { engine, variable }: Settings,
  pick: () => number | string,
): NonNullable<Piece["select"]> | string {
  if (variable("NODE_LABEL").text() !== undefined)
    return `pods can't be selected by the labels of their nodes, ${others}`;
  const pods = engine.items("spec", "selectors", "pods");
  const [selector, ...more] = [...engine.items("spec", "selectors", "workloads"), ...pods];
  if (more.length > 0) return "a fault targets one application: write one for each";
  const appinfo = engine.at("spec", "appinfo");
  if (selector) appinfo.ignore("Litmus ignores it if there are selectors");
  const app = selector?.field ?? appinfo;
  const keys = selector ? (["namespace", "kind", "labels"] as const) : (["appns", "appkind", "applabel"] as const);
  const namespace = app.text(keys[0]) ?? engine.text("metadata", "namespace") ?? "default";
  const podNames = listed(variable("TARGET_PODS").text() ?? pods[0]?.field.text("names"));
  if (podNames.length > 0) {
    for (const field of [app.at(keys[1]), app.at(keys[2]), variable("PODS_AFFECTED_PERC")])
      field.ignore("an experiment that names pods hits all of those");
    return { namespace, names: podNames };
  }
  const kind = app.text(keys[1]);
  if (kind !== undefined && !workloadKinds.includes(kind))
    return `pods can't be selected by a workload of the kind ${kind}, ${others}`;
  const names = listed(app.text("names"));
  if (names.length > 1) return "a fault targets one workload: write one for each";
  if (names[0] !== undefined) {
    app.ignore("Litmus ignores it if a workload is named", keys[2]);
    return kind === undefined ? "its workload has no kind" : { namespace, owner: `${kind}/${names[0]}`, pick: pick() };
  }
  const text = app.text(keys[2]);
  if (text === undefined) return "it names no application, and would hit any pod";
  const labels = labelsIn(text);
  if (!labels) return `pods can't be selected by ${text}, ${others}`;
  if (Object.keys(labels).length > 1)
    return `pods can't be selected by ${text}: Litmus 3 matches any of several labels, but a drill matches all of them`;
  return { namespace, labels, ...(kind !== undefined && { owner: `${kind}/*` }), pick: pick() };
}

export function listed(text = ""): string[] {
  return text
    .split(",")
    .map((name) => name.trim())
    .filter((name) => name !== "");
}
