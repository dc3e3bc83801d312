import { existsSync, readdirSync, readFileSync } from "node:fs";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import { createServer as createTcpServer } from "node:net";
import { join, relative } from "node:path";
import { gunzipSync } from "node:zlib";
import { isMapping } from "../../scenarios/yaml-tree.ts";
import { placesIn, type Place } from "../schema-places.ts";
import { afterTest, listen, put, tempFolder } from "../scratch.ts";
import { startFiredrill, type Ended } from "./firedrill.ts";
import { listedCluster } from "./listed-cluster.ts";
import { killWatchdogsOf } from "./watchdogs.ts";

/** It reads like a name, and no key that holds it is named like a secret, so only its place can give it away. */
export const secret = "hush-hush";

/** The keys whose values were reviewed as names, paths or prose that reports need. All others must stay private. */
const harmless = new Set(
  `accessKeyId acl address alarm alert auditLog because brokers buckets bystanders ca cert cidr clientId clusterUid command
  config container context count credentials cursor database description dimensions endpoint endpoints equals external
  extraNamespaces file folder formerly groups header host hostHeaders hosts id image items key kind kmsKeyId kubeconfig label
  labels limits name names namespace namespaces namespaceUid networkImage next node nodeSelector notRole notZone object
  otherSubnets path prefix profile proxies query readFrom region reportUrl requests restartedBy role roles sabotage schema
  scopes server serverName servers service serviceAccount signers signingKey slo slos snapshot stat store subnets tags
  timeZone title to tokenFile tokenUrl topic topics unit url urls user username volumeTags why workload zone`.split(
    /\s+/,
  ),
);
/** The first word of a command is its program, and in a drill, `run` is a command's name. Arguments are planted by hand. */
const commands = new Set(["run", "undo", "inForce", "tokenCommand"]);

/** The places of a schema that take any text, and are not known to be harmless. A new key is one of them. */
export async function privatePlaces(schema: string): Promise<Place[]> {
  return (await placesIn(schema)).filter(({ key, isFreeText }) => {
    const name = key
      .replaceAll(/\[]|\.some/g, "")
      .split(".")
      .at(-1)!;
    return isFreeText && !harmless.has(name) && !commands.has(name);
  });
}

function merged(base: unknown, more: unknown): unknown {
  if (!isMapping(base) || !isMapping(more)) return base ?? more;
  const keys = new Set([...Object.keys(base), ...Object.keys(more)]);
  return Object.fromEntries([...keys].map((key) => [key, merged(base[key], more[key])]));
}

/** A part of a file, with the secret at each of these places that it leaves empty. */
function planted(part: object, places: readonly Place[], at: string, kind?: string): object {
  const own = places.filter((place) => place.key.startsWith(`${at}.`) && place.kind === kind);
  if (own.length === 0) throw new Error(`the schema has no private place at ${at}`);
  const below = (file: unknown): unknown =>
    at
      .split(".")
      .slice(1)
      .reduce((one, key) => (one as Record<string, unknown>)[key], file);
  return own.reduce((all, { file }) => merged(all, below(file(secret))) as object, part);
}

const faultPlugin = `import { defineFault, z } from "firedrill/plugin";
import fs from "node:fs";
export default defineFault({
  name: "own-fault", noun: "table", summary: "locks a table",
  schema: z.object({ sql: z.string(), table: z.string(), level: z.enum(["share", "exclusive"]) }),
  targets: () => [{ name: "orders", labels: { drills: "allowed" } }],
  inject({ sql }, { note }) { console.log(process.env.LOGIN); note("ran " + sql); fs.writeFileSync(LOCKED, sql); },
  isActive: () => fs.existsSync(LOCKED),
  undo: ({ sql }) => { if (fs.readFileSync(LOCKED, "utf8") === sql) fs.rmSync(LOCKED); },
});`;
const probePlugin = `import { defineProbe, z } from "firedrill/plugin";
import fs from "node:fs";
export default defineProbe({
  name: "own-probe", summary: "runs a query", schema: z.object({ query: z.string() }),
  check({ query }) {
    console.error(process.env.LOGIN);
    return fs.existsSync(LOCKED) ? { value: "bad", why: "lock timeout in " + query } : { value: "good" };
  },
});`;

/** Loopback servers and a checkout, with the secret in every value that a drill on them can have. */
export async function plantedPlatform() {
  const [cwd, home, store] = [tempFolder(), tempFolder(), tempFolder()];
  afterTest(() => killWatchdogsOf(cwd));
  const isDown = (): boolean => existsSync(join(home, "down"));
  const [sent, notified] = [[] as string[], [] as { path: string; body: Buffer }[]];
  const serve = async (server: Parameters<typeof listen>[0]): Promise<string> => {
    afterTest(() => void server.close());
    return `127.0.0.1:${await listen(server)}`;
  };
  const service = await serve(
    withBodies((request, bytes, response) => {
      const body = bytes.toString();
      sent.push(`${request.url} ${body}`);
      if (isDown()) response.writeHead(503).end(`no healthy upstream for ${request.url} ${body}`);
      else response.writeHead(200, { some: secret }).end(JSON.stringify({ some: secret }));
    }),
  );
  const echo = await serve(
    createTcpServer(
      (socket) =>
        void socket.on("error", () => socket.destroy()).once("data", (data) => socket.end(isDown() ? "busy" : data)),
    ),
  );
  const receiver = await serve(
    withBodies((request, body, response) => {
      notified.push({ path: request.url!, body });
      response.writeHead(200, { "content-type": "application/json" }).end(request.method === "GET" ? "[]" : '{"id":1}');
    }),
  );
  const [url, withLogin] = [
    `http://${service}/pay?page=${secret}`,
    await serve(createServer((_request, response) => void response.end())),
  ];
  const [ofDrill, ofEnvironment] = [await privatePlaces("drill"), await privatePlaces("environment")];
  const args = [secret, "--as", secret, `--mode=${secret}`, `-p${secret}`, `DSN=${secret}`];
  const script = (name: string, code: string): string[] => {
    put(cwd, name, `echo "$@" "$LOGIN"; echo "$@" >&2\n[ "$1" = ${secret} ] || exit 9\n${code}\n`);
    return ["sh", name, ...args];
  };
  const down = join(home, "down");
  const environment = {
    name: "planted",
    store,
    plugins: [join(cwd, "fault.ts"), join(cwd, "probe.ts")],
    optIn: { labels: { drills: "allowed" } },
    limits: { external: 2 },
    traffic: { hosts: ["127.0.0.1"], maxRate: "200/s", maxRequests: 900_000, urls: [url] },
    commands: {
      down: {
        run: script("stop.sh", `touch ${down}`),
        undo: script("start.sh", `[ ! -e ${home}/stuck ] && rm -f ${down}`),
        inForce: script("stopped.sh", `test -e ${down}`),
        hits: { external: ["service"] },
      },
      check: {
        run: ["sh", "-c", `test ! -e ${down} && echo ${secret} || { echo no ${secret}; exit 3; }`],
        use: "probe",
        readOnly: true,
      },
    },
    credentials: {
      [`http://${withLogin}`]: {
        tokenCommand: ["sh", "-c", `echo ${secret} >&2; echo ${secret}-of-the-token-command`],
        allow: ["GET /"],
      },
    },
    survey: {
      entryUrls: { pay: planted({ url, method: "POST", rate: "4/s" }, ofEnvironment, ".survey.entryUrls.some") },
    },
    notify: {
      webhooks: { team: { url: `http://${receiver}/webhook`, secret: `${secret}-for-signing` } },
      slack: { team: { url: `http://${receiver}/slack`, token: `${secret}-of-slack` } },
      grafana: { team: { url: `http://${receiver}`, token: `${secret}-of-grafana` } },
    },
    opentelemetry: { endpoint: `http://${receiver}`, headers: { some: secret } },
  };
  const probe = (kind: string, settings: object): object =>
    planted({ kind, ...settings }, ofDrill, ".probes.some", kind);
  const drill = {
    name: "pay",
    title: "Lose the service",
    why: "To see what its records have.",
    parameters: {
      login: { description: "The body of a login", example: secret },
      page: { description: "The address", default: url },
      sql: { description: "The statement", default: `LOCK TABLE orders -- ${secret}` },
      rate: { description: "The rate", default: "10/s" },
    },
    inLab: { set: { login: secret } },
    probes: {
      pay: probe("http", { url: "$page", method: "POST", body: "$login", rate: "$rate" }),
      port: probe("tcp", { address: echo }),
      script: probe("command", { run: "check", every: "500ms" }),
      inside: { kind: "http", url: `http://${withLogin}/`, rate: "2/s" },
      table: { kind: "own-probe", query: `SELECT '${secret}'` },
    },
    load: {
      rest: { rate: "5/s", endpoints: { pay: planted({ url, method: "POST" }, ofDrill, ".load.some.endpoints.some") } },
    },
    baseline: { for: "1s", within: "30s" },
    faults: [
      { id: "away", kind: "command", run: "down", for: "1s" },
      {
        id: "locked",
        kind: "own-fault",
        sql: "$sql",
        table: "orders",
        level: "exclusive",
        for: "1s",
        select: { pick: 1 },
      },
    ],
    slos: ["pay", "port", "script"].map((name) => ({
      name: `${name} is back`,
      probe: name,
      recoversWithin: "4m",
      outageUntilUndo: "expected",
    })),
    recovery: { timeout: "5m", stableFor: "500ms" },
  };
  const drills = [{ drill: "./pay.json", set: { login: JSON.stringify({ user: "ada", word: secret }) } }];
  const schedule = [{ name: "always", cron: "* * * * *", timeZone: "UTC", drills }];
  const locked = `const LOCKED = ${JSON.stringify(join(home, "locked"))};\n`;
  put(cwd, "fault.ts", locked + faultPlugin);
  put(cwd, "probe.ts", locked + probePlugin);
  put(cwd, "kubeconfig", await listedCluster());
  const files = {
    "env.json": environment,
    "cluster.json": {
      name: "cluster",
      kubernetes: { kubeconfig: "kubeconfig", context: "test", clusterUid: "uid-kube-system", namespaces: ["shop"] },
      optIn: { labels: { drills: "allowed" } },
      limits: { pods: 3 },
      traffic: { hosts: ["127.0.0.1", "*.shop.svc"], maxRate: "200/s", maxRequests: 9_000_000 },
      observers: {},
      // No name is looked up beyond this machine.
      dns: { server: service },
      survey: environment.survey,
    },
    "pay.json": drill,
    "suite.json": { name: "suite", drills },
    "day.json": { name: "day", title: "A day", drills, schedule },
    "experiment.json": {
      title: "Imported",
      description: "An experiment of the Chaos Toolkit.",
      "steady-state-hypothesis": {
        title: "Up",
        probes: [
          { type: "probe", name: "up", tolerance: 200, provider: { type: "http", url, headers: { some: secret } } },
        ],
      },
      method: [
        {
          type: "action",
          name: "kill",
          provider: {
            type: "python",
            module: "chaosk8s.pod.actions",
            func: "terminate_pods",
            arguments: { ns: "shop", label_selector: "app=web" },
          },
        },
      ],
    },
  };
  for (const [name, value] of Object.entries(files)) put(cwd, name, JSON.stringify(value));

  const filesIn = (folder: string): string[] =>
    readdirSync(folder, { recursive: true, withFileTypes: true }).flatMap((one) =>
      one.isFile() ? join(one.parentPath, one.name) : [],
    );
  const given = new Set(filesIn(cwd));
  const printed: [command: string, ended: Ended][] = [];
  const variables = {
    ...process.env,
    XDG_STATE_HOME: join(home, "state"),
    XDG_CACHE_HOME: join(home, "cache"),
    FIREDRILL_RUNTIME_DIR: join(home, "runtime"),
    GITHUB_STEP_SUMMARY: join(cwd, "summary.md"),
    LOGIN: `${secret}-of-a-variable`,
  };
  return {
    cwd,
    home,
    url,
    sent,
    notified,
    login: `login=${drills[0]!.set.login}`,
    isDown,
    /** The names of the commands that were run. */
    ran: (): string[] => printed.map(([command]) => command),
    async firedrill(args: readonly string[], more: NodeJS.ProcessEnv = {}): Promise<Ended> {
      const ended = await startFiredrill(args, { cwd, env: { ...variables, ...more } }).ended;
      printed.push([args[0]!, ended]);
      return ended;
    },
    /** Each place where the secret is now, with the text around it. `except` matches the files that may have it. */
    leaks(except: RegExp): string[] {
      const unzipped = (bytes: Buffer): string =>
        String(bytes[0] === 0x1f && bytes[1] === 0x8b ? gunzipSync(bytes) : bytes);
      const written = [cwd, home, store].flatMap(filesIn).filter((path) => !given.has(path) && !except.test(path));
      return [
        ...written.map((path) => [relative(cwd, path), unzipped(readFileSync(path))]),
        ...printed.map(([command, { stdout, stderr }]) => [`the output of ${command}`, stdout + stderr]),
        ...notified.map(({ path, body }) => [`a message to ${path.split("/")[1]}`, unzipped(body)]),
      ].flatMap(([where, text]) => {
        const at = text!.indexOf("hush");
        return at === -1 ? [] : `${where}: ${text!.slice(Math.max(0, at - 100), at + 30)}`;
      });
    },
  };
}

/** A server that answers once it has a request's whole body. */
function withBodies(answer: (request: IncomingMessage, body: Buffer, response: ServerResponse) => void) {
  return createServer((request, response) => {
    const chunks: Buffer[] = [];
    request
      .on("data", (chunk: Buffer) => chunks.push(chunk))
      .on("end", () => answer(request, Buffer.concat(chunks), response));
  });
}
