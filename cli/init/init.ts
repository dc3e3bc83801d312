import { existsSync, mkdirSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import { Document, isMap, type Scalar } from "yaml";
import { exitCodes, ExpectedError, listed, privateFile, privateFolder } from "../../runner/core/index.ts";
import { hasLocalLock, readEnvironment, sharedLockLine } from "../../runner/environment/index.ts";
import { laidOut } from "../../scenarios/layout.ts";
import { fittingDrills, type FittingDrill } from "../drills/fitting-drills.ts";
import { usualEnvironmentFile, type OptionsOf } from "../options.ts";
import { optionWords, shellWords } from "../terminal/arguments.ts";
import { mask, print, visibleLines } from "../terminal/output.ts";
import { agree } from "../trust/agreements.ts";
import { programsOf } from "../trust/programs.ts";
import { secretsSentBy } from "../trust/secrets-sent.ts";
import { awsPart } from "./aws.ts";
import type { init } from "./command.ts";
import { etcdPart } from "./etcd.ts";
import { eventsPart } from "./events.ts";
import { kubernetesPart } from "./kubernetes.ts";
import { together, type Part, type WrittenEnvironment } from "./part.ts";
import { urlsPart } from "./urls.ts";

type InitOptions = OptionsOf<typeof init>;

/** Inspects a platform, read-only, and writes its environment file. Never overwrites one. */
export async function initCommand(named: string | undefined, given: InitOptions): Promise<number> {
  const { file: path = usualEnvironmentFile, ...options } = fileAmong(named, given);
  if (existsSync(path)) {
    if (options.url)
      throw new ExpectedError(
        `${path} already exists; add the URL to its traffic.urls and its host to traffic.hosts, remove it to start again, or give another name: firedrill init <file> …`,
      );
    const fits = shellWords(["firedrill", "list", "drills", "--fits", ...envWords(path)]);
    throw new ExpectedError(
      `${path} already exists and can be used as it is: ${fits} shows what can be run there. To inspect the platform again, remove it, or give another name: firedrill init <file> …`,
    );
  }
  if (options.aws === undefined && (options.vpc ?? options.tag) !== undefined)
    throw new ExpectedError("--vpc and --tag narrow an AWS account; add --aws <profile>");
  const hasBrokers = (options.kafka ?? options.nats) !== undefined;
  if (options.kafka && options.nats) throw new ExpectedError("give either --kafka or --nats");
  if (options.sasl && !options.kafka) throw new ExpectedError("--sasl is for Kafka; add --kafka <address>");
  if (!hasBrokers && (options.topic ?? options.tls ?? options.plaintext))
    throw new ExpectedError(
      "--topic, --tls and --plaintext are for brokers; add --kafka <address> or --nats <address>",
    );
  const hasCluster = (options.kubeconfig ?? options.context ?? options.namespace) !== undefined;
  const looks = [
    ...(hasCluster ? [kubernetesPart(options.kubeconfig ?? true, options)] : []),
    ...(options.aws === undefined ? [] : [awsPart(options.aws, options)]),
  ];
  const hasTargets = looks.length > 0 || options.etcd !== undefined || hasBrokers;
  if (!hasTargets && !options.url)
    throw new ExpectedError(
      "specify what to inspect: --url <url>, --etcd <address>, --kafka <address>, --nats <address>, --kubeconfig <file> or --aws <profile>, or several of them",
    );
  const others = await Promise.all(looks);
  const etcd =
    options.etcd === undefined
      ? []
      : [await etcdPart(options.etcd, options, Object.assign({}, ...others.map(({ says }) => says)) as Part["says"])];
  const parts = [...etcd, ...others];
  if (hasBrokers) parts.push(await eventsPart(options, together("", parts)));
  if (options.url) parts.push(urlsPart(options.url, together("", parts).traffic));
  const environment = together(options.name ?? parts[0]!.name, parts);
  mkdirSync(dirname(path), privateFolder);
  writeFileSync(path, environmentText(environment), { ...privateFile, flag: "wx" });
  const found = parts.flatMap(({ saw }) => saw);
  print(
    `${found.map((line) => `found    ${line}\n`).join("")}wrote    ${path}: review it, as it defines what drills may do`,
  );
  for (const line of parts.flatMap(({ allows = [] }) => allows)) print(`limits   ${line}`);
  const written = await readEnvironment(path, { variables: process.env, mask });
  // The user named the kubeconfig, and its plugin has just been run.
  agree(path, [...(await programsOf(written)), ...(await secretsSentBy({ environment: written, file: path }))]);
  if (hasTargets) process.stdout.write(visibleLines(nextText(await fittingDrills(written), path)));
  if (options.url) {
    const during = shellWords(["firedrill", "during", ...envWords(path)]);
    print(`watch    ${during} --for 10s  # no URL has been tried yet`);
    print(`measure  ${during} --objective 'longestOutage: 5s' -- <your deploy or restart command>`);
  }
  return exitCodes.held;
}

/** An option with an optional value swallows the file name that follows it: `--aws staging.yaml`. */
function fileAmong(file: string | undefined, options: InitOptions): InitOptions & { readonly file?: string } {
  if (file !== undefined) return { ...options, file };
  const eater = (["aws", "ssh", "kubeconfig"] as const).find((key) => {
    const value = options[key];
    return typeof value === "string" && /\.ya?ml$/.test(value) && (key !== "kubeconfig" || !existsSync(value));
  });
  return eater === undefined ? options : { ...options, [eater]: true, file: options[eater] as string };
}

// Not a kind: the built-in drill of that name.
const firstPodDrill = "pod-kill";

const envWords = (path: string): string[] => (path === usualEnvironmentFile ? [] : ["--env", path]);

/** How to opt targets in, and the least harmful drill that the platform can run. */
function nextText(drills: readonly FittingDrill[], path: string): string {
  const env = envWords(path);
  // The survey is suggested as a whole, not by its drills.
  const possible = drills.filter((one) => !one.tags.includes("survey") && (one.fits ?? one.allow));
  // Killing a pod needs nothing from its image or its node, and leaves nothing in it.
  const first =
    possible.find(({ name }) => name === firstPodDrill && possible[0]!.tags.includes("kubernetes")) ?? possible[0];
  if (!first) {
    // Prefer a drill that has a target there: what it lacks, such as a Service, is easier to add than a whole part of a
    // platform.
    const nearest = drills.find((one) => !one.fits && one.set !== undefined);
    const lacking = nearest && !nearest.fits ? `lacking  ${nearest.reason}\n` : "";
    return `${lacking}next     ${shellWords(["firedrill", "list", "drills", "--fits", ...env])}: no drill can be run there yet, and this shows why\n`;
  }
  const drill = [first.name, ...optionWords("--set", ...(first.set ?? [])), ...env];
  const needed = optInsOf(first);
  const further = Map.groupBy(possible, (one) =>
    optInsOf(one)
      .filter((command) => !needed.includes(command))
      .join(" && "),
  );
  further.delete("");
  return [
    ...needed.map((command) => `allow    ${command}`),
    `next     ${shellWords(["firedrill", "plan", ...drill])}`,
    `then     ${shellWords(["firedrill", "run", ...drill])}`,
    `survey   ${shellWords(["firedrill", "survey", "--plan", ...env])}  # the standard failures, for every service`,
    ...[...further].map(
      ([commands, more]) =>
        `later    ${commands}  # for ${listed(
          more.map(({ name }) => name),
          3,
        )}`,
    ),
    "",
  ].join("\n");
}

const optInsOf = (drill: FittingDrill): string[] => [...new Set(drill.fits ? [] : drill.allow)];

/** The keys that are written, in order, each with a comment unless it is obvious. */
const reasons: { readonly [K in keyof WrittenEnvironment]?: string | null } = {
  name: "You type this before a fault is injected.",
  aws: "Drills are refused in any other account.",
  etcd: "All members. Drills are refused on any other cluster.",
  kubernetes: "Drills are refused on any other cluster, and hit pods only in these namespaces.",
  events: "The brokers, and the only topics that drills may publish to.",
  machines: "Give each its zone, such as zone: rack-1, for drills that hit a whole zone.",
  reach: "How faults reach the machines, which then restore themselves.",
  roles: "What drills mean by a role: the tags of its machines.",
  roleLookups: "Roles that move. Who holds one is looked up right before a fault.",
  optIn: "Drills hit only what carries these, and no more at once than the limits allow.",
  limits: null,
  maxFaultMinutes: null,
  requireRequests: "Refuses drills that measure no requests: true, false, or services for pods behind a Service.",
  traffic: "Where probes may send requests, and how many.",
  observers: "Lets a temporary pod send them, if a Service is out of reach. For a mirror of its image, add registry.",
};

function environmentText(environment: WrittenEnvironment): string {
  const ordered = Object.keys(reasons).map((key) => [key, environment[key as keyof WrittenEnvironment]]);
  const document = new Document(Object.fromEntries(ordered), { aliasDuplicateObjects: false, keepUndefined: false });
  for (const { key } of isMap<Scalar<keyof WrittenEnvironment>>(document.contents) ? document.contents.items : []) {
    const reason = reasons[key.value];
    if (reason) Object.assign(key, { spaceBefore: key.value !== "name", commentBefore: ` ${reason}` });
  }
  document.commentBefore =
    " Written by firedrill init. To look up a key, such as limits: firedrill explain environment.limits";
  if (hasLocalLock(environment))
    document.comment = ` For CI and colleagues, share the lock through a store or a host, such as:\n ${sharedLockLine(environment)}`;
  return laidOut(document);
}
