import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { parse, parseAllDocuments } from "yaml";
import { version } from "../../cli/version.js";
import { environmentSchema } from "../../runner/environment/environment.ts";
import { chart, helmProgram, plainManifests } from "../../scripts/chart.ts";
import type { Raw } from "../raw.ts";
import { put, root, tempFolder, textAt } from "../scratch.ts";

const environment = textAt(root, "examples/helm/staging.yaml");
const required = {
  image: { repository: "registry.example.com:5000/firedrill" },
  gameday: textAt(root, "examples/helm/gameday.yaml"),
  environment,
};

function helm(command: readonly string[], values: object, namespace = "ops") {
  const file = put(tempFolder(), "values.json", JSON.stringify({ ...required, ...values }));
  const ended = spawnSync(helmProgram, [...command, chart, "--namespace", namespace, "--values", file], {
    encoding: "utf8",
  });
  assert.ifError(ended.error);
  return ended;
}

/** The release's objects, by `kind/name`. */
function render(values: object, { release = "firedrill", namespace = "ops" } = {}): Record<string, Raw> {
  const { status, stdout, stderr } = helm(["template", release], values, namespace);
  assert.equal(status, 0, stderr);
  const objects = parseAllDocuments(stdout).map((document): Raw => document.toJSON());
  return Object.fromEntries(objects.map((object) => [`${object.kind}/${object.metadata.name}`, object]));
}

const environmentIn = (objects: Record<string, Raw>): string => objects["ConfigMap/firedrill"].data["environment.yaml"];

describe("the Helm chart @linux", () => {
  it("is the source of the manifests for kubectl and Kustomize", () => {
    for (const [path, text] of Object.entries(plainManifests()))
      assert.equal(textAt(root, path), text, `${path} differs from the chart: npm run manifests`);
  });

  it("passes helm lint with and without values, and has firedrill's version", () => {
    for (const values of [{}, { image: {}, gameday: "", environment: "" }]) {
      const { status, stdout } = helm(["lint", "--strict"], values);
      assert.equal(status, 0, stdout);
    }
    assert.partialDeepStrictEqual(parse(textAt(chart, "Chart.yaml")), { version: version(), appVersion: version() });
  });

  it("has each of its values in the table of docs/how-to/helm.md", () => {
    const page = textAt(root, "docs/how-to/helm.md");
    const { properties }: Raw = JSON.parse(textAt(chart, "values.schema.json"));
    const names = Object.keys(parse(textAt(chart, "values.yaml")) as object).flatMap((name) =>
      properties[name].properties ? Object.keys(properties[name].properties).map((key) => `${name}.${key}`) : name,
    );
    assert.deepEqual(
      names.filter((name) => !page.includes(`\`${name}\``)),
      [],
    );
  });

  it("adds a watchdog to the environment, and changes none of its text", () => {
    // Helm's own parser would turn the key `on` into true.
    const given = `${environment}notify:\n  slack:\n    ops: { url: 'https://example.com/hook', on: [abort] }\n# the end`;
    const digest = `sha256:${"a".repeat(64)}`;
    const text = environmentIn(render({ environment: given, image: { ...required.image, tag: 20270105, digest } }));
    assert.ok(text.startsWith(`${given}\n`), text);
    const image = `registry.example.com:5000/firedrill:20270105@${digest}`;
    assert.partialDeepStrictEqual(environmentSchema.parse(parse(text)), {
      watchdog: { job: { namespace: "ops", image, serviceAccount: "firedrill-watchdog" } },
    });
  });

  it("uses the default lock, as laptops do, and a Lease in place of a store's", () => {
    const lockOf = (more: string): unknown => parse(environmentIn(render({ environment: environment + more }))).lock;
    assert.equal(lockOf(""), undefined);
    assert.deepEqual(lockOf("store: s3://team/drills\n"), { lease: { namespace: "ops", name: "firedrill" } });
  });

  it("keeps the Lease that a team already shares", () => {
    const text = environmentIn(render({ environment: `${environment}lock: { lease: { namespace: team } }\n` }));
    assert.deepEqual(parse(text).lock, { lease: { namespace: "team" } });
  });

  it("creates nothing cluster-wide for an environment that is limited to its namespaces", () => {
    const objects = render({ environment: environment.replace("namespaces:", "namespaceUid: abc, namespaces:") });
    assert.deepEqual(
      Object.keys(objects).filter((name) => name.includes("Role/")),
      ["Role/firedrill-own", "Role/firedrill-watchdog"],
    );
  });

  it("shares no cluster-wide object with a release of the same name in another namespace", () => {
    const names = ["firedrill", "ops", "123"].flatMap((namespace) =>
      Object.keys(render({}, { namespace })).filter((name) => name.startsWith("Cluster")),
    );
    assert.equal(new Set(names).size, 6);
  });

  it("installs only the watchdog's account without the scheduler", () => {
    const objects = render({ scheduler: { enabled: false }, gameday: "", environment: "" }, { release: "ci" });
    assert.deepEqual(
      Object.keys(objects),
      ["ServiceAccount", "Role", "RoleBinding"].map((kind) => `${kind}/ci-firedrill-watchdog`),
    );
  });

  it("passes on the settings for a private registry, cloud roles, placement and storage", () => {
    const placement = { nodeSelector: { pool: "ops" }, tolerations: [{ key: "ops", operator: "Exists" }] };
    const [volume, mount] = [
      { name: "etcd", secret: { secretName: "etcd" } },
      { name: "etcd", mountPath: "/etcd" },
    ];
    const objects = render({
      image: { ...required.image, pullSecrets: ["registry"] },
      allowProtected: "staging",
      existingSecret: "variables",
      persistence: { existingClaim: "runs" },
      scheduler: {
        ...placement,
        serviceAccountAnnotations: { role: "drills" },
        extraVolumes: [volume],
        extraVolumeMounts: [mount],
      },
      watchdog: { serviceAccountAnnotations: { role: "undo" } },
    });
    for (const [name, role] of Object.entries({ firedrill: "drills", "firedrill-watchdog": "undo" }))
      assert.partialDeepStrictEqual(objects[`ServiceAccount/${name}`], {
        metadata: { annotations: { role } },
        imagePullSecrets: [{ name: "registry" }],
      });
    const envFrom = [{ secretRef: { name: "variables", optional: false } }];
    for (const name of ["Deployment/firedrill", "Job/firedrill-stop"])
      assert.partialDeepStrictEqual(objects[name].spec.template.spec, {
        ...placement,
        containers: [{ envFrom, volumeMounts: [mount] }],
        volumes: [volume],
      });
    assert.partialDeepStrictEqual(objects["Deployment/firedrill"].spec.template.spec, {
      containers: [{ args: ["--allow-protected", "staging"] }],
      volumes: [{ persistentVolumeClaim: { claimName: "runs" } }],
    });
    assert.equal(objects["PersistentVolumeClaim/firedrill"], undefined);
  });

  const refusals: Record<string, [values: object, says: RegExp]> = {
    "no image": [{ image: {} }, /image\.repository is required/],
    "a tag in the repository": [{ image: { repository: "firedrill:1" } }, /give those as image\.tag/],
    "a mistyped value": [{ persistance: {} }, /persistance/],
    "a mistyped nested value": [{ scheduler: { resources: { limit: {} } } }, /'limit' not allowed/],
    "no game day": [{ gameday: "" }, /--set-file gameday=/],
    "the name of a game day in place of its text": [{ gameday: "gameday.yaml" }, /give it with --set-file/],
    "a game day without a schedule": [{ gameday: "name: spring" }, /has no schedule/],
    "the name of an environment in place of its text": [{ environment: "staging.yaml" }, /give it with --set-file/],
    "a laptop's kubeconfig": [{ environment: environment.replace("in-cluster", "~/.kube/config") }, /to in-cluster/],
    "a lock that the watchdog can't follow": [{ environment: `${environment}lock: { file: /lock }` }, /lock\.lease/],
    "an environment that can't be extended": [{ environment: JSON.stringify(parse(environment)) }, /can't be added/],
    "a file outside the folder": [{ files: { "../drill.yaml": "" } }, /files can't have \.\.\/drill\.yaml/],
  };
  for (const [name, [values, says]] of Object.entries(refusals))
    it(`refuses ${name}`, () => {
      const { status, stderr } = helm(["template"], values);
      assert.equal(status, 1);
      assert.match(stderr, says);
    });
});
