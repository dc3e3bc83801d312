import assert from "node:assert/strict";
import { afterTest, put, textAt } from "../scratch.ts";
import { startSmallService } from "./small-service.ts";

describe("a refusal advises only options that the command has", function () {
  this.timeout("3m");
  const approval = { requireApproval: { signatures: 0, drillDays: 1 } };
  const commands: Record<string, (url: string) => string[]> = {
    during: (url) => ["--probe", `http ${url}`, "--", "true"],
    margin: () => ["drill.json", "--vary", "faults.away.for=1s..2s", "--yes"],
    gate: () => ["suite.json", "--yes"],
    "gameday run": () => ["day.json", "--yes"],
    "gameday schedule": () => ["day.json", "--once", "--state", "slots"],
  };
  const lacksValue = { parameters: { path: { description: "A path" } }, why: "$path" };
  const hasExample = { parameters: { path: { description: "A path", example: "/" } }, why: "$path" };
  const rows: [command: string, what: string, environment: object, drill: object, says: RegExp][] = [
    ["during", "an approval", approval, {}, /takes no approval, so run your command yourself/],
    ["margin", "an approval", approval, {}, /requires approvals/],
    ["margin", "a protected environment", { protected: true }, {}, /is protected/],
    ["gate", "an approval", approval, {}, /a second person must run: firedrill approve/],
    ["gate", "a parameter", {}, hasExample, /the drill needs set: \{ path: … \}/],
    ["gameday run", "an approval", approval, {}, /a second person must run: firedrill approve/],
    ["gameday run", "a parameter", {}, lacksValue, /give one with set: \{ path: … \}/],
    ["gameday schedule", "an approval", approval, {}, /firedrill approve/],
    ["gameday schedule", "a parameter of its run", {}, hasExample, /the drill needs set: \{ path: … \}/],
  ];

  for (const [command, what, environment, drill, says] of rows)
    it(`${command}, about ${what}`, async () => {
      const on = await startSmallService();
      afterTest(() => on.close());
      on.environment(environment);
      const drills = [{ drill: "./drill.json" }];
      const schedule = [{ name: "always", cron: "* * * * *", timeZone: "UTC", drills }];
      put(on.folder, "drill.json", JSON.stringify({ ...JSON.parse(textAt(on.folder, "short.json")), ...drill }));
      put(on.folder, "suite.json", JSON.stringify({ name: "suite", drills }));
      put(on.folder, "day.json", JSON.stringify({ name: "day", title: "Day", drills, schedule }));
      const words = command.split(" ");
      const [help, { stdout, stderr }] = await Promise.all([
        on.expect(0, ...words, "--help"),
        on.start([...words, "--env", "env.json", ...commands[command]!(on.url)]).ended,
      ]);
      assert.match(stdout + stderr, says);
      // A whole command that is advised has options of its own.
      const advised = (stdout + stderr).replaceAll(/firedrill [a-z][^;,\n]*/g, "").match(/--[a-z-]+/g) ?? [];
      assert.deepEqual(
        advised.filter((flag) => !help.stdout.includes(`  ${flag} `)),
        [],
      );
    });

  it("during says how to watch without an approval, and that works", async () => {
    const on = await startSmallService();
    afterTest(() => on.close());
    on.environment(approval);
    const watch = (probe: string): string[] => ["during", "--env", "env.json", "--probe", probe, "--for", "1s"];
    await on.expect(0, ...watch(`http ${on.url}`));
    const { stderr } = await on.expect(3, ...watch(`http ${on.url} method=POST`));
    assert.match(stderr, /takes no approval, so put the probes into a drill with faults: \[\], and use firedrill run/);
    assert.doesNotMatch(stderr, /--approval|--plan/);
  });
});
