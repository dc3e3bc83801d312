import assert from "node:assert/strict";
import {
  compareForecasts,
  exitCodeOf,
  forecast,
  mostImportant,
  withAccepted,
  withProofs,
  type ProvingRun,
} from "../../../runner/forecast/index.ts";
import { forecastWith, platformWith, soundPlatform } from "./sound-platform.ts";

const sound = forecast(soundPlatform());
const weak = forecastWith(({ pods }) => pods.forEach((pod) => (pod.node = "node-0")));
const id = "one-machine bank/deployment/payments";

describe("a forecast in CI", () => {
  it("fails only for a service with a single point of failure", () => {
    assert.deepEqual(
      [exitCodeOf(sound, "down"), exitCodeOf(sound, "risk"), exitCodeOf(weak, "down"), exitCodeOf(weak, undefined)],
      [0, 0, 1, 0],
    );
    const blocked = forecastWith(({ budgets }) => (budgets[0]!.allowed = 0));
    assert.deepEqual([exitCodeOf(blocked, "down"), exitCodeOf(blocked, "risk")], [0, 1]);
  });

  it("is inconclusive if something couldn't be read", () => {
    const blind = forecastWith((snapshot) => void (snapshot.unread.pods = "not allowed"));
    assert.equal(exitCodeOf(blind, "down"), 4);
    const without = forecastWith((snapshot) => void (snapshot.unread.certificates = "no answer"));
    assert.deepEqual(
      [exitCodeOf(without, "down"), exitCodeOf(without, "risk")],
      [0, 4],
      "a certificate takes no service down today",
    );
  });

  it("allows an accepted risk through its last day", () => {
    const accepted = [{ risk: "one-machine bank/*", why: "moved next month", until: "2027-01-31" }];
    const codeOn = (today: string): number =>
      exitCodeOf({ ...weak, risks: withAccepted(weak.risks, accepted, today) }, "down");
    assert.deepEqual([codeOn("2027-01-31"), codeOn("2027-02-01")], [0, 1]);
  });

  it("reports what a change made worse and better", () => {
    const there = compareForecasts(sound, weak);
    assert.deepEqual(
      there.worse.map(({ says }) => says),
      [
        "with its worst machine lost it was weaker, and is now down",
        "with eu-west-1a lost it was weaker, and is now down",
        "three things had to fail to take it down; now it takes one thing",
      ],
    );
    assert.deepEqual([there.newRisks.map((risk) => risk.id), exitCodeOf(weak, "worse", there)], [[id], 1]);
    const back = compareForecasts(weak, sound);
    assert.deepEqual(
      [back.worse, back.goneRisks.map((risk) => risk.id), exitCodeOf(sound, "worse", back)],
      [[], [id], 0],
    );
    assert.equal(back.better.length, 3);
  });

  it("doesn't count data that an old file lacks as a change", () => {
    const looked = (until: string) =>
      platformWith((snapshot) =>
        Object.assign(snapshot, {
          targetGroups: [],
          topics: [],
          brokers: [],
          subnets: [],
          webhooks: [],
          meshes: [],
          dataStores: [],
          stuckAutoscalers: [],
          certificates: [{ of: "api-server", at: "api:443", from: "2026-01-01T00:00:00.000Z", until }],
        }),
      );
    const ending = forecast(looked("2026-12-30T00:00:00.000Z"));
    assert.deepEqual(
      [sound.unasked, ending.unasked],
      [
        [
          "balancers",
          "topics",
          "databases",
          "subnets",
          "certificates",
          "webhooks",
          "mesh certificates",
          "services",
          "autoscalers",
        ],
        undefined,
      ],
    );
    assert.deepEqual(compareForecasts(sound, ending).newRisks, []);
    assert.deepEqual(
      compareForecasts(forecast(looked("2027-12-30T00:00:00.000Z")), ending).newRisks.map((risk) => risk.id),
      ["certificate-expires api-server"],
    );
    assert.deepEqual(compareForecasts(ending, sound).goneRisks, []);
  });
});

describe("a forecast's claim", () => {
  const { proof } = weak.claims.find((claim) => claim.id === id)!;
  const run = (
    name: string,
    slo: "held" | "broken" | "inconclusive",
    change: Partial<ProvingRun> = {},
  ): ProvingRun => ({
    run: name,
    environment: "staging",
    drill: proof.drill,
    set: proof.set,
    slos: { [proof.slo]: slo },
    inconclusive: false,
    ...change,
  });
  const after = (...runs: ProvingRun[]): unknown => withProofs(weak, runs).risks.find((risk) => risk.id === id)!.proven;

  it("is confirmed or refuted by the newest conclusive run", () => {
    assert.deepEqual(after(run("2", "broken"), run("1", "held")), { as: "confirmed", run: "2" });
    assert.deepEqual(after(run("3", "inconclusive"), run("2", "held"), run("1", "broken")), {
      as: "refuted",
      run: "2",
    });
  });

  it("of an outage stays confirmed if the service came back in another zone; a held loss elsewhere doesn't count", () => {
    const elsewhere = { set: { ...proof.set, zone: "eu-west-1z" } };
    assert.deepEqual(after(run("2", "held", elsewhere), run("1", "broken", elsewhere)), { as: "confirmed", run: "1" });
  });

  it("is unaffected by runs on other platforms or services, and by inconclusive ones", () => {
    assert.equal(
      after(
        run("1", "broken", { environment: "lab" }),
        run("2", "broken", { set: { ...proof.set, workload: "deployment/web" } }),
        run("3", "held", { inconclusive: true }),
      ),
      undefined,
    );
  });

  it("covers both what should fail and what should survive", () => {
    assert.deepEqual(
      mostImportant(weak.claims).map(({ expects }) => expects),
      ["broken"],
    );
    assert.deepEqual(
      mostImportant(sound.claims).map(({ expects, says }) => [expects, says]),
      [["held", "bank/payments survives losing its pods in eu-west-1a"]],
    );
  });
});
