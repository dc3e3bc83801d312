import { globSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { usualRelease, type Release } from "../../lab/host/fetch-kube-assets.ts";
import { faultCoverage } from "../../test/fault-coverage.ts";
import { programsFor } from "./programs.ts";
import type { Shard, ShardTests, Step } from "./shard-types.ts";

export const root = join(import.meta.dirname, "../..");

const needing = (programs: readonly string[], group: Record<string, ShardTests>): Record<string, Shard> =>
  Object.fromEntries(Object.entries(group).map(([name, tests]) => [name, { ...tests, programs }]));

/** The test files for patterns such as `e2e/etcd-*`. Throws if one matches nothing. */
export function testFiles(...patterns: string[]): string[] {
  return patterns.flatMap((pattern) => {
    const found = globSync(`test/${pattern}.test.ts`, { cwd: root, exclude: (path) => path.endsWith("programs") });
    if (found.length === 0) throw new Error(`no test file matches ${pattern}`);
    return found.sort();
  });
}

const inFolder = (folder: string, names: string): string[] =>
  testFiles(...names.split(/\s+/).map((name) => `${folder}/${name}`));

/** Each folder has one list of this kind, so a new file runs without being named. */
const restOf = (folder: string, ...taken: string[][]): string[] =>
  testFiles(`${folder}/*`).filter((file) => !taken.flat().includes(file));

const oneStep = (description: string, files: string[], jobs = 1): ShardTests => ({
  description,
  stages: [{ title: "Tests", files, jobs }],
});

const unit = restOf(
  "**",
  testFiles(
    "{simulation,e2e,how-to,in-lab,in-cluster,alone,kubelets,kubeadm,cnpg,moto,hosts,kafka,karpenter,cluster-autoscaler,keda,ci,release,site,toxiproxy}/*",
  ),
);

const kafkaEvents = inFolder("kafka", "events settings settings-nats");

const machines = inFolder(
  "e2e",
  `clock-skew disk-fill faults-by-every-way given-up-services network-slow own-kernel-ways pressure process-kill
  packet-delay service-stop disk-slow network-cut machine-changes`,
);
const workflows = inFolder(
  "e2e",
  "ci-* contributing copied-environment credentials credentials-{issuer,policy} during etcd-how-to fault-contract fault-plugins* gameday gate-retry init margin-runs package plugins reference-examples survey-page tutorial watch",
);
const servers = inFolder(
  "e2e",
  `etcd-space forecast kubernetes-resize kubernetes-weather lab-aws-cli late-aws observers own-etcd pasted-commands specimen-mesh
  specimen-programs kubernetes-model change-{rules,dry-run} large-account teardown alerts plan-lists api-outages pod-causes`,
);
const commands = inFolder(
  "e2e",
  `grafana advice surge signed-run library writes kube-object forecast-change history-progress fitting-drills
  plan-probes retry gate-change`,
);
const clients = inFolder("e2e", "client-settings-*");
/** `quick` and `safety` run samples of these. */
const sampledTables = inFolder(
  "e2e",
  "cut-short etcd-consistency etcd-probes fuzz least-rights lock-lease lock-servers store",
);
const tables = inFolder(
  "e2e",
  "etcd-credentials etcd-endpoints etcd-known-bugs etcd-link etcd-member-clients etcd-processes lab-etcd-gateway team-runs wiped-workspace",
);

/** Unit tests that go through the whole catalogue, many generated cases, or long runs in simulated time. */
const slowUnit = [
  ...testFiles("cli/described-lab", "contracts/listing-order", "reports/formats"),
  ...inFolder(
    "runner",
    `planning/{fits,printed-policy,guard-properties} campaigns/{schedule/scheduler,margin/search} history/differences
    execution/taken-by-others faults/aws/fis-power-interruption forecast/{terraform/plan,smallest}
    consistency/linearizability`,
  ),
];

/** Too slow for `quick`. `faults` runs them beside its tests in these folders, which leave a core idle. */
const inMemoryBeside: Readonly<Record<string, string[]>> = {
  "test/e2e": inFolder("simulation", "catalogue released-catalogue"),
  "test/hosts": slowUnit,
  "test/moto": inFolder("simulation", "karpenter late-effects simulation"),
};
/** Too slow for `quick`; CI runs them in `safety`. The longest start first, so that none runs alone at the end. */
const slowEndToEnd = inFolder(
  "e2e",
  `planted-secret lock-servers report-html history-page unhealthy hostile-pull-request store command-fault hold trust gate etcd-consistency stop
  shared-machine recover-guards lost-runner record schedule-processes events lock-released least-rights during-signals
  command-children header-secrets advised-options edited-configuration etcd-identity etcd-moments
  command-probe lost-records`,
);
const matrix = inFolder("simulation", "matrix");
const slowSimulations = inFolder("simulation", "groups fault-duration brokers imported");

const quickUnit = unit.filter((file) => !slowUnit.includes(file));
const quickSimulations = restOf("simulation", matrix, slowSimulations, ...Object.values(inMemoryBeside));
const quickEndToEnd = restOf("e2e", machines, workflows, servers, commands, clients, tables, slowEndToEnd);

/** Of the files that no other shard runs whole. */
const withNightlyTests = [...quickUnit, ...quickEndToEnd, ...slowEndToEnd, ...restOf("simulation")].filter(
  (file) => !sampledTables.includes(file) && readFileSync(join(root, file), "utf8").includes(" @nightly"),
);

/** `faults` and `safety` run these whole. */
const inCi = testFiles("*/fault-effects", "in-lab/{runs,stop}", "in-cluster/killed-run");

const coreDrills = inFolder("alone", "core-drills");
const labRuns = inFolder("in-lab", "approval bad-weather disk-full during etcd-auth etcd-lies init");
const labEtcdBugs = inFolder("in-lab", "etcd-robustness");
const labRecovery = inFolder("in-lab", "killed-* sweep watchdog machine-ways");
const labCampaigns = inFolder("in-lab", "gameday gate margin schedule");
const clusterFaults = inFolder("in-cluster", "kubernetes-* killed-midway");
const clusterNodes = inFolder(
  "in-cluster",
  "cpu-throttle node-ways observers resource-limits restricted-* static-pods sweep-* witness",
);
const clusterSecrets = inFolder("in-cluster", "secrets audit-trail");
const hostsDatabase = inFolder("hosts", "failover postgres-* roles");
const hostsRedis = inFolder("hosts", "redis redis-cluster role-process");
const hostsGalera = inFolder("hosts", "galera");
const hostsChores = inFolder("hosts", "etcd-chores");
const hostsQuestions = inFolder("hosts", "questions");
const hostsExamples = inFolder("hosts", "examples");

const podDrills = inFolder("kubelets", "pod-drills");
const meshDrills = inFolder("kubelets", "mesh-drills");
const meshProduction = inFolder("kubelets", "mesh-production");
const meshRoutes = inFolder("kubelets", "routes");
const meshCallers = inFolder("kubelets", "mesh-callers mesh-policies");
const meshKilled = inFolder("kubelets", "mesh-killed");
const meshes = [meshDrills, meshProduction, meshRoutes, meshCallers, meshKilled];
const dependencies = inFolder("kubelets", "dependency-failure lost-proxy");
const traffic = inFolder("kubelets", "mesh-stand-in services shared-observers ways-in");
const surveyCauses = inFolder("kubelets", "survey-causes");
const surveyNamespaces = inFolder("kubelets", "survey-namespaces");
const surveyServers = inFolder("kubelets", "survey-servers");
const survey = inFolder("kubelets", "survey-cells survey-command survey-entry survey-zones kept-connections");
const surveyChanges = inFolder("kubelets", "survey-dependencies change-manifests forecast");
const surveyRestricted = inFolder("kubelets", "survey-restricted");
const surveys = [survey, surveyRestricted, surveyCauses, surveyNamespaces, surveyServers, surveyChanges];
const autoscaling = testFiles("kubelets/autoscaling*");
const autoscalingLoad = inFolder("kubelets", "autoscaling-surge");
const autoscalingSurvey = inFolder("kubelets", "autoscaling-survey");
const helm = inFolder("kubelets", "helm");
const users = inFolder("kubelets", "examples fitting-drills namespace new-user verdicts");

/** conda-forge's oldest release since 1.26. All other tests use its newest. */
const oldKubernetes: Release = { version: "1.29.4", condaMegabytes: 73 };

const someTests = (description: string, files: string[], partOfTitle: string): ShardTests => ({
  description,
  stages: [{ title: "Tests", files, only: [partOfTitle] }],
});

const meshShard = (mesh: string): ShardTests =>
  someTests(`the mesh drills, on a stand-in for ${mesh}`, meshDrills, `on ${mesh},`);

const scripted = inFolder(
  "e2e",
  `clock-skew disk-fill disk-slow dns-failure etcd-processes given-up-services machine-changes network-cut network-slow
  observers packet-delay pressure process-by-port process-kill process-trees service-stop shared-processes zombies`,
);

const toolShard = (tool: string): ShardTests => ({
  description: `the faults on machines, with ${tool}`,
  stages: [{ title: "Tests", files: scripted, jobs: 2, env: { FIREDRILL_TEST_TOOLS: tool } }],
});

/** Whole drills that CI runs on the platforms that the faults' tests start anyway. */
const verdictTests = [
  { file: "test/alone/etcd-drills.test.ts", title: "etcd-zone-plus-one is held" },
  { file: "test/alone/etcd-drills.test.ts", title: "etcd-zone-plus-one is broken" },
  { file: "test/kubelets/survey-command.test.ts", title: "touches nothing until it is confirmed" },
  { file: "test/hosts/failover.test.ts", title: "the payments that asynchronous replication loses" },
  { file: "test/e2e/tutorial.test.ts", title: "tutorial" },
];

const platformOf = (file: string): string => dirname(file).replace("alone", "in-lab");

function faultShard(): ShardTests {
  const rows = Object.entries(faultCoverage);
  const tests = [...rows.flatMap(([, row]) => ("file" in row ? [row] : [])), ...verdictTests];
  return {
    description: "every fault kind, two witnessed drills, a survey, a failover, the tutorial, and long simulations",
    built: true,
    stages: [...Map.groupBy(tests, ({ file }) => platformOf(file))].map(([folder, its]) => [
      {
        title: folder,
        files: [...new Set(its.map(({ file }) => file))].sort(),
        only: its.map(({ title }) => title),
      },
      ...(folder in inMemoryBeside ? [{ title: "In memory", files: inMemoryBeside[folder]!, lowPriority: true }] : []),
    ]),
    untested: rows.flatMap(([kind, row]) => ("untested" in row ? [`the fault ${kind}: ${row.untested}`] : [])),
  };
}

/** Only one platform runs at a time: on two cores, etcd's members miss their heartbeats beside a second one. */
export const shards: Readonly<Record<string, Shard>> = {
  ...needing(programsFor.quick, {
    quick: {
      description: "checks, and most unit, simulated and end-to-end tests (the default)",
      sampled: true,
      built: true,
      stages: [
        [
          { title: "Unit and contract tests", files: quickUnit, jobs: 4 },
          { title: "Types", script: ["typecheck"] },
          { title: "Format, lint and imports", script: ["lint"] },
          { title: "Drills in simulated time", files: quickSimulations },
        ],
        [
          {
            title: "End-to-end tests",
            files: quickEndToEnd,
            jobs: 3,
          },
          { title: "10 random drills", script: ["simulate", "10"] },
        ],
      ],
    },
  }),
  ...needing(programsFor.endToEnd, {
    safety: {
      description: "refusals, trust, shared locks, stop, killed runs, records, and reports in a browser",
      sampled: true,
      built: true,
      stages: [
        { title: "In labs", files: testFiles("in-lab/{runs,stop,watchdog}", "in-cluster/{killed-run,refusals}") },
        [
          { title: "The recovery matrix", files: matrix, lowPriority: true },
          { title: "End-to-end tests", files: slowEndToEnd, jobs: 3 },
        ],
      ],
    },
    slow: someTests("the @nightly tests that quick leaves out", withNightlyTests, "@nightly"),
    "e2e-machines": oneStep("faults on processes, disks, clocks and packets", machines, 2),
    "e2e-workflows": oneStep("CI jobs, plugins, the package and the tutorial", workflows, 2),
    "e2e-servers": oneStep("long runs against etcd, Kubernetes' API and AWS", servers, 2),
    "e2e-commands": {
      description: "advice, the library, signed runs, other slow commands and probes, and slow simulations",
      stages: [
        [
          { title: "Tests", files: commands, jobs: 2 },
          { title: "In simulated time", files: slowSimulations, lowPriority: true },
        ],
      ],
    },
    "how-tos": oneStep("the commands of the how-to guides, in labs and beside small servers", restOf("how-to")),
    "e2e-clients": oneStep("each client's consistency, retries, timeouts and TLS, against real servers", clients, 2),
    "e2e-tables": oneStep(
      "every row of long tables, such as each release of etcd",
      [...sampledTables, ...tables, ...testFiles("contracts/locks")],
      2,
    ),
  }),
  ...needing(programsFor.faults, {
    faults: faultShard(),
  }),
  ...needing([], {
    unit: {
      description: "the unit and contract tests that need only Node",
      sampled: true,
      stages: [{ title: "Tests", files: unit, jobs: 4, without: ["@linux"] }],
    },
    simulation: {
      description: "the whole fault matrix, and 1,000 random drills",
      stages: [
        [
          { title: "Tests", files: inFolder("simulation", "matrix observers") },
          { title: "1,000 random drills", script: ["simulate", "1000"] },
        ],
      ],
    },
    mutants: {
      description: "mistakes planted in the engine, which the simulation must find",
      stages: [{ title: "Mutants", script: ["simulate", "--mutants"] }],
    },
  }),
  ...needing(programsFor.machines, {
    "tools-gawk": toolShard("gawk"),
    "tools-mawk": toolShard("mawk"),
    "tools-busybox": toolShard("busybox"),
  }),
  ...needing(programsFor.lab, {
    "lab-runs": oneStep("approvals, failing APIs and etcd's consistency, in the lab", labRuns),
    "lab-etcd-bugs": oneStep("the known bugs of etcd's releases, in the lab", labEtcdBugs),
    "lab-recovery": oneStep("killed runs and sweeps, in the lab", labRecovery),
    "lab-campaigns": oneStep("gates, game days, schedules and margins, in the lab", labCampaigns),
    "lab-commands": oneStep(
      "the other tests in the lab without Kubernetes",
      restOf("in-lab", inCi, labRuns, labEtcdBugs, labRecovery, labCampaigns),
    ),
  }),
  ...needing(programsFor.cluster, {
    "lab-drills": oneStep("catalogue drills beside a witness", restOf("alone", coreDrills)),
    "core-drills": oneStep("the README's five drills and their sabotages, from the installed package", coreDrills),
    "cluster-faults": oneStep("faults in the lab with Kubernetes", clusterFaults),
    "cluster-nodes": oneStep("nodes, limits and observers, in that lab", clusterNodes),
    "cluster-secrets": oneStep("secrets in output, and audit logs, in that lab", clusterSecrets),
    "cluster-commands": oneStep(
      "the other tests in the lab with Kubernetes",
      restOf("in-cluster", inCi, clusterFaults, clusterNodes, clusterSecrets),
    ),
    "cluster-old": {
      description: `the client and drills on Kubernetes ${oldKubernetes.version}, where the others use ${usualRelease.version}`,
      stages: [
        {
          title: "Tests",
          files: testFiles(
            "e2e/kubernetes-!(resize|weather)",
            "e2e/lock-lease",
            "e2e/lock-default",
            "alone/kubernetes-drills",
          ),
          kubernetes: oldKubernetes,
        },
      ],
    },
  }),
  ...needing(programsFor.ci, {
    ci: oneStep("the CI templates, under act and gitlab-ci-local", restOf("ci"), 2),
  }),
  ...needing(programsFor.release, {
    release: oneStep("the release workflow under act, and the pages that use containers", restOf("release")),
  }),
  ...needing(programsFor.site, {
    site: oneStep("the manual's site: its links, its search, and its layout on a phone", restOf("site")),
  }),
  ...needing(programsFor.moto, {
    moto: oneStep("AWS faults and Terraform plans, against moto", restOf("moto")),
  }),
  ...needing(programsFor.toxiproxy, {
    toxiproxy: oneStep("a fault plugin from the installed package, killed at every step", restOf("toxiproxy")),
  }),
  ...needing(programsFor.kubeadm, {
    kubeadm: oneStep("the loss of a node and of etcd's quorum, on real kubelets reached by ssh", restOf("kubeadm")),
  }),
  ...needing(programsFor.kubelets, {
    cnpg: oneStep("the drills for a primary's pod, on real CloudNativePG", restOf("cnpg")),
  }),
  ...needing(programsFor.kwok, {
    karpenter: oneStep("a zone's loss and new nodes, on real Karpenter with kwok", restOf("karpenter")),
    "node-autoscaler": oneStep(
      "the drills for surges, drains, lost nodes and a lost zone, on real Cluster Autoscaler with kwok",
      restOf("cluster-autoscaler"),
      2,
    ),
  }),
  ...needing(programsFor.keda, {
    keda: oneStep("the autoscaling drills and a backlog, on real KEDA", restOf("keda")),
  }),
  ...needing(programsFor.hosts, {
    "hosts-database": oneStep("PostgreSQL with Patroni, on hosts reached by ssh", hostsDatabase),
    "hosts-redis": oneStep("Redis with Sentinel, on those hosts, and Redis Cluster", hostsRedis),
    "hosts-galera": oneStep("MariaDB with Galera, on those hosts", hostsGalera),
    "hosts-examples": oneStep("the examples that run on hosts", hostsExamples),
    "hosts-questions": oneStep("what a database team asks, answered on those hosts", hostsQuestions),
    "hosts-chores": oneStep("etcd's restores, defragmentation and member changes, on those hosts", hostsChores),
    "hosts-etcd": oneStep(
      "etcd and services, on those hosts",
      restOf("hosts", hostsDatabase, hostsRedis, hostsGalera, hostsExamples, hostsChores, hostsQuestions),
    ),
  }),
  ...needing(programsFor.kafka, {
    "kafka-events": oneStep("lost events, outages and logins, on real Kafka and NATS", kafkaEvents),
    "kafka-brokers": oneStep("drills on three Kafka brokers, on those hosts", restOf("kafka", kafkaEvents)),
  }),
  ...needing(programsFor.kubelets, {
    "kubelets-pods": oneStep(
      "pods and containers, on real kubelets",
      restOf("kubelets", inCi, podDrills, dependencies, traffic, users, helm, autoscaling, ...meshes, ...surveys),
    ),
    "kubelets-drills": oneStep("the catalogue's pod drills, held and broken", podDrills),
    "kubelets-users": oneStep("a new user's first drills, and the examples", users),
    "kubelets-helm": oneStep("the Helm chart, installed, upgraded and uninstalled during drills", helm),
    "kubelets-cut-off": oneStep("pods that lose a dependency or their proxy", dependencies),
    "kubelets-traffic": oneStep("Services and observers", traffic),
    "kubelets-istio": meshShard("istio"),
    "kubelets-ambient": meshShard("istio-ambient"),
    "kubelets-survey": oneStep("the survey's command and its cells", survey),
    "kubelets-changes": oneStep("surveys of dependencies, and forecasts of changes", surveyChanges),
    "kubelets-restricted": oneStep("a survey's plan and dependencies under Pod Security", surveyRestricted),
    "kubelets-causes": oneStep("the causes that a survey names, and their fixes", surveyCauses),
    "kubelets-sound": someTests("surveys of sound workloads that look suspicious", surveyNamespaces, "accuses none"),
    "kubelets-shop": someTests("a survey of a shop with 8 weaknesses", surveyNamespaces, "weaknesses of the shop"),
    "kubelets-servers-proxies": someTests("surveys of Traefik, nginx and Spring Boot", surveyServers, "among proxies"),
    "kubelets-servers-express": someTests("surveys of Express, beside a witness", surveyServers, "among Express"),
    "kubelets-servers-gunicorn": someTests("the same of gunicorn", surveyServers, "among gunicorn"),
    "kubelets-servers-data": someTests("the same of PgBouncer, PostgreSQL and Redis", surveyServers, "among databases"),
    "autoscaling-drills": oneStep(
      "surges and what stops an autoscaler, with metrics-server",
      autoscaling.filter((file) => ![...autoscalingLoad, ...autoscalingSurvey].includes(file)),
    ),
    "autoscaling-load": oneStep("scaling back, and capacity that is lost under load", autoscalingLoad),
    "autoscaling-survey": oneStep(
      "autoscalers in forecasts and surveys, and a loss of their metrics",
      autoscalingSurvey,
    ),
    "mesh-drills": someTests(
      "the mesh drills and their remedies, on Linkerd or its stand-in",
      meshDrills,
      "on linkerd,",
    ),
    "mesh-production": oneStep("those drills and the survey, as production runs that mesh", meshProduction),
    "mesh-routes": oneStep("failing and slow requests, in that mesh", meshRoutes),
    "mesh-callers": oneStep("real callers and authorization policies, in that mesh", meshCallers),
    "mesh-killed": oneStep("SIGKILL in each drill, in that mesh", meshKilled),
  }),
};

/** The shards with this name, or whose names begin with it and a hyphen. `all` leaves out `unit`, which others cover. */
export function shardsNamed(name: string): string[] {
  const names = Object.keys(shards);
  if (name === "all") return names.filter((one) => one !== "unit");
  return names.filter((one) => one === name || one.startsWith(`${name}-`));
}

export const filesOf = ({ stages }: Shard): string[] =>
  stages.flat().flatMap((step) => ("files" in step ? step.files : []));

/** The stages of a shard as they are run. */
export function stagesOf(name: string): Step[][] {
  const { stages, sampled } = shards[name]!;
  return stages.map((stage) =>
    [stage].flat().map((step) => ({
      ...step,
      title: `${name}: ${step.title}`,
      ...(sampled && "files" in step && { without: ["@nightly" as const, ...(step.without ?? [])] }),
    })),
  );
}
