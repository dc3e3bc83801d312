import assert from "node:assert/strict";
import { warnOfLocalLock } from "../../../cli/platform/shared-lock.ts";
import { createMask, realClock, type Plan } from "../../../runner/core/index.ts";
import { parseEnvironment } from "../../../runner/environment/environment-file.ts";
import { environmentSchema, storeBucket } from "../../../runner/environment/index.ts";
import { storeStatements } from "../../../runner/planning/index.ts";
import { lockHostWarnings } from "../../../runner/planning/lock-warnings.ts";
import { unverifiedLinks } from "../../../runner/platform/index.ts";
import { lockStore } from "../../../runner/recovery/index.ts";
import { worldFor } from "../../world.ts";

const staging = (keys: object) => environmentSchema.parse({ name: "staging", ...keys });
const aws = { region: "cn-north-1", accountId: "123456789012", profile: "ada" };
const store = "s3://team/drills";

describe("an environment's store", () => {
  for (const [line, says] of [
    ["store: s3:/team", /give s3:\/\/bucket\/prefix, or the absolute path/],
    ["store: shared", /give s3:\/\/bucket\/prefix, or the absolute path/],
    ["store: gs://team", /give s3:\/\/bucket\/prefix, or the absolute path/],
    ["store: s3://team/../other", /give s3:\/\/bucket\/prefix/],
    ["store: { url: /mnt/team }", /store\.url .*give s3:\/\/bucket\/prefix/],
    ["store: { url: s3://team, regoin: x }", /regoin.*region/],
    ["store: { bucket: team }", /url/],
    ["lock: { ssh: { host: ops@bastion } }", /without user or port/],
    ["lock: { file: /a, ssh: { host: bastion } }", /give one of file, lease or ssh/],
  ] as const)
    it(`says what is wrong with ${line}`, () =>
      assert.rejects(
        parseEnvironment(`name: staging\n${line}`, "/staging.yaml", { variables: {}, mask: createMask() }),
        says,
      ));

  it("has its lock under the platform's identity, or else its name, unless lock names another place", () => {
    const where = (keys: object): string => {
      const world = worldFor({ name: "staging", store, ...keys });
      return lockStore(world.environment, world, realClock).where;
    };
    for (const keys of [{}, { store: { url: `${store}/` }, kubernetes: { kubeconfig: "/k", context: "mine" } }])
      assert.equal(where(keys), "lock s3://team/drills/locks/staging.json");
    for (const name of ["staging", "shop"])
      assert.equal(where({ name, aws }), "lock s3://team/drills/locks/aws-123456789012-cn-north-1.json");
    assert.equal(where({ name: "../prod*" }), "lock s3://team/drills/locks/..%2Fprod%2A.json");
    assert.equal(where({ lock: { lease: { namespace: "ops" } } }), "Lease ops/firedrill");
  });

  it("uses the identity of aws, except on another server, which needs TLS like any other", async () => {
    assert.equal(storeBucket(staging({ aws, store }))?.access.profile, "ada");
    const world = worldFor({ aws, store: { url: store, endpoint: "http://objects.test" } });
    assert.equal(storeBucket(world.environment)?.access.profile, undefined);
    assert.match((await unverifiedLinks(world, {}))[0]!.says, /^store\.endpoint .* without TLS/);
  });

  it("needs rights to this environment's objects alone", () => {
    assert.deepEqual(
      storeStatements(staging({ aws, store })).map(({ Resource }) => Resource),
      [
        [
          ...["aws-123456789012-cn-north-1", "staging"].flatMap((name) => [`${name}.json`, `${name}.hold`]),
          ".conditional-writes",
        ].map((key) => `arn:aws-cn:s3:::team/drills/locks/${key}`),
        ["arn:aws-cn:s3:::team/drills/runs/staging/*"],
        "arn:aws-cn:s3:::team",
      ],
    );
  });

  it("is advised in CI where the lock is local, except in a lab", () => {
    const said = (keys: object, variables: NodeJS.ProcessEnv = { CI: "true" }): string => {
      const lines: string[] = [];
      warnOfLocalLock(staging(keys), variables, (line) => void lines.push(line));
      return lines.join();
    };
    assert.match(said({ aws }), /^warning: .*: store: s3:\/\/<bucket>\/firedrill$/);
    assert.match(said({ reach: { ssh: {} } }, { JENKINS_URL: "x" }), /: lock: \{ ssh: /);
    assert.equal(said({}, {}) + said({ store }) + said({ enter: { pid: 1, startTime: 1 } }), "");
  });

  it("is warned about if a fault hits its host", () => {
    const machines = [{ name: "a", address: "10.0.0.1" }, { name: "b" }];
    const plan = {
      faults: [{ id: "pause", targets: [{ kind: "process", id: "a/etcd", machine: "a" }] }],
    } as unknown as Plan;
    const count = (host: string): number =>
      lockHostWarnings(plan, { instances: [] }, staging({ machines, lock: { ssh: { host } } })).length;
    assert.deepEqual(["a", "10.0.0.1", "b"].map(count), [1, 1, 0]);
  });
});
