import { healthz, sidecar, zoneLabel, type TestService } from "./services.ts";

/** They look suspicious. */
export const sound = {
  storefront: {
    args: ["--upstream=http://payments/", "--optional-upstream=http://catalog/"],
    container: {
      env: [{ name: "LEDGER_URL", value: "http://ledger/" }],
      livenessProbe: { ...healthz, periodSeconds: 2, timeoutSeconds: 2, initialDelaySeconds: 5 },
    },
    dependencies: { payments: "hard", catalog: "soft", ledger: "not-exercised" },
  },
  payments: { sidecars: [sidecar], budget: { minAvailable: 1 } },
  catalog: { args: ["--start-ms=2000"] },
  ledger: {
    kind: "StatefulSet",
    args: ["--drain-ms=0"],
    container: { lifecycle: { preStop: { sleep: { seconds: 4 } } } },
  },
} satisfies Record<string, TestService>;

/** Each has one weakness, and is otherwise like the sound ones. `cart` needs `payments`. */
export const weak = {
  checkout: { cause: "no-prestop", args: ["--drain-ms=0"], sidecars: [sidecar] },
  search: { cause: "ready-before-listening", args: ["--warm-up-ms=6000"] },
  mailer: {
    cause: "one-replica",
    replicas: 1,
    autoscaler: { minReplicas: 1, maxReplicas: 1 },
    pod: { topologySpreadConstraints: [] },
  },
  thumbnails: { cause: "one-zone", pod: { nodeSelector: { [zoneLabel]: "zone-b" }, topologySpreadConstraints: [] } },
  profiles: {
    cause: "slow-readiness",
    container: { readinessProbe: { ...healthz, periodSeconds: 5, failureThreshold: 8 } },
  },
  reviews: {
    cause: "no-readiness",
    readinessProbe: false,
    container: { startupProbe: { ...healthz, periodSeconds: 1, failureThreshold: 60 } },
  },
  orders: { cause: "budget-blocks", budget: { minAvailable: 2 } },
  cart: {
    cause: "liveness-needs-dependency",
    onlyAdvice: true,
    args: ["--upstream=http://payments/"],
    container: {
      // Otherwise it would be in a crash loop before the survey, if payments starts after it.
      startupProbe: { httpGet: { path: "/", port: "http" }, periodSeconds: 1, failureThreshold: 300 },
      livenessProbe: { httpGet: { path: "/", port: "http" }, periodSeconds: 2, timeoutSeconds: 2 },
    },
    dependencies: { payments: "hard" },
  },
} satisfies Record<string, TestService>;
