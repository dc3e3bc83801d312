const tls = { ca: "/certs/ca.pem", cert: "/certs/cert.pem", key: "/certs/key.pem" };

/** An environment file with every section of version 0.2. All its secrets begin with `canary`. */
export const everySection = {
  name: "staging",
  protected: true,
  requireApproval: { signers: "/team/signers", drillDays: 30 },
  timeZone: "UTC",
  windows: [{ days: ["mon"], from: "09:00", to: "17:00" }],
  blackouts: [{ from: "2030-12-24", to: "2030-12-26", why: "holidays" }],
  optIn: { tags: { drills: "allowed" } },
  allowLoss: ["etcd-history"],
  deny: { names: ["vault-*"], labels: { tier: ["data", "keys"] } },
  aws: {
    region: "eu-west-1",
    accountId: "123456789012",
    profile: "mine",
    endpoint: "https://aws.example.com",
    passRoles: ["worker"],
    policy: { vpcs: ["vpc-1"] },
    credentials: { accessKeyId: "id", secretAccessKey: "canary-aws" },
  },
  etcd: {
    endpoints: "a.example.com:2379,b.example.com:2379",
    clusterId: "cafe",
    maxRate: "30/m",
    tls,
    username: "root",
    password: "canary-etcd",
  },
  events: {
    nats: { servers: "nats.example.com:4222", tls, username: "drills", password: "canary-nats" },
    topics: ["drills.*"],
  },
  kubernetes: {
    kubeconfig: "/no/kubeconfig",
    context: "mine",
    clusterUid: "uid-1",
    auditLog: "/logs",
    namespaces: ["shop"],
  },
  machines: [
    { name: "m 1", address: "m$1", roles: ["web"] },
    { name: "m$2", tags: { rack: "a" } },
  ],
  reach: { ssh: { user: "me;", port: 2222 } },
  observers: { namespace: "observers", startWithin: "3m", resources: { limits: { cpu: "1" } } },
  commands: { flip: { run: ["flip", "on"], undo: ["flip", "off"], timeout: "5s", hits: { role: "web" } } },
  roles: { web: { role: "web*" } },
  roleLookups: { primary: { among: { role: "web" }, url: "http://{address}:8008/primary" } },
  healthChecks: { web: { among: { role: "web" }, url: "http://{address}:8008/health" } },
  walls: { vault: { from: { role: "web" }, hosts: ["vault.example.com"], ports: 22 } },
  dns: { server: "192.0.2.2" },
  postgres: {
    ledger: { url: "postgres://db.example.com/drills", username: "drills", password: "canary-postgres", tls: {} },
  },
  prometheus: { url: "https://prometheus.example.com", token: "${env:PROMETHEUS_TOKEN}" },
  datadog: { url: "https://datadog.example.com", apiKey: "canary-api", appKey: "canary-app" },
  reportUrl: "https://runs.example.com",
  notify: {
    webhooks: {
      ops: { url: "https://ops.example.com/hook?key=canary-query", secret: "canary-webhook-secret", on: ["broken"] },
    },
    slack: { team: { url: "https://chat.example.com/hooks/canary-path" } },
    grafana: { team: { url: "https://grafana.example.com", token: "canary-grafana" } },
  },
  opentelemetry: { endpoint: "https://otel.example.com", headers: { "x-team": "canary-otel" } },
  traffic: { hosts: ["shop"], maxRate: "50/s", maxRequests: 1000, urls: ["http://shop/health"], ca: tls.ca },
  limits: { groupPercent: "50%", podsOfWorkload: "50%", quorumLoss: "never" },
  maxFaultMinutes: 10,
  watchdog: { job: { namespace: "ops", image: "registry.example.com/firedrill:1", serviceAccount: "watchdog" } },
  signingKey: "/keys/journals",
  lock: { lease: { namespace: "ops" } },
  enter: { pid: 2, startTime: 1 },
};

/** The choices that exclude those above. */
export const otherChoices = {
  events: {
    kafka: {
      brokers: ["kafka.example.com:9093"],
      tls: {},
      sasl: { mechanism: "plain", username: "drills", password: "canary-kafka" },
    },
  },
  reach: { kubernetes: { image: "registry.example.com/busybox:1" } },
  requireApproval: true,
};

/** Sections that version 0.2 doesn't have. New ones go here: the hashes of those above are pinned. */
export const newerSections = {
  requireRequests: true,
  credentials: {
    "shop.example.com": { headers: { "x-tenant": "canary-tenant" }, username: "drills", password: "canary-basic", tls },
    "api.example.com": {
      oauth2: { tokenUrl: "https://login.example.com", clientId: "drills", clientSecret: "canary-oauth" },
    },
  },
  plugins: ["/probes/ldap.ts"],
  survey: { entryUrls: { pay: { url: "http://shop/pay", method: "POST", headers: { host: "shop.example.com" } } } },
  store: {
    url: "s3://team/drills",
    endpoint: "https://s3.example.com",
    credentials: { accessKeyId: "id", secretAccessKey: "canary-store" },
  },
};
