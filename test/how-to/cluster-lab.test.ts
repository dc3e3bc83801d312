import assert from "node:assert/strict";
import { globSync } from "node:fs";
import { followPage } from "../e2e/follow-page.ts";
import { sharedDemoLab } from "../e2e/shared-lab.ts";
import { root, textAt } from "../scratch.ts";
import { confirmed, typed, withoutBlocks, withoutLines } from "./adapt.ts";
import { withCredentials, withEnvironment } from "./lab-reader.ts";

describe("the how-tos for Kubernetes, in a lab", function () {
  this.timeout("8m");
  let lab: string;
  beforeEach(async () => void (lab = await sharedDemoLab()));

  it("pods: the workload is opted in, and keeps serving without one pod", async () => {
    await followPage("docs/how-to/pods.md", {
      ...(await withCredentials(lab)),
      replace: confirmed("run pod-kill"),
    });
  });

  it("survey: checkout drops requests during a rollout, and cart passes in CI", async () => {
    const page = "docs/how-to/survey.md";
    await followPage(page, {
      ...(await withCredentials(lab)),
      replace: {
        "survey --namespace shop    ": "survey --namespace demo --only checkout/rollout --yes ",
        // Of the page's table, this leaves the one cell that is run.
        "workload  evicted": "… workload",
        "pod killed  pod frozen  zone's pods killed": "",
        "✗ 4 failed": "",
        "✓ 0 failed  △ 2.1 s     ✓ 0 failed": "",
        "shop.example.com/checkout (Ingress front)": "/",
        [/^reviews .*?(?=\n```)/ms.exec(textAt(root, page))![0]]: "…",
        shop: "demo",
        "--env staging.yaml": "--env environments/default.yaml --only cart/evicted",
      },
    });
  });

  it("forecast: a single replica is found, and a comparison passes if nothing got worse", async () => {
    const home = await followPage("docs/how-to/forecast.md", {
      ...(await withEnvironment(lab, "staging.yaml")),
      replace: {
        ...withoutLines("firedrill forecast --kubeconfig", "terraform apply"),
        "bank/reports": "demo/reviews",
        // The page shows an excerpt, for a platform with other nodes and fewer zones.
        "high ": "… high",
        "node-2": "…",
        "replicas is 1": "replicas is 1 …",
        "replication first.": "replication first. …",
        // The lab has so many columns that their titles are wrapped.
        "service        works  one machine lost  eu-west-1a lost  eu-west-1b lost":
          "one machine … service works lost …",
        "down ~6 min       fine             down ~6 min": "down",
        "any 2 of its 3 etcd machines": "…",
      },
    });
    assert.match(textAt(home, "forecast.html"), /demo\/reviews/);
    assert.ok(JSON.parse(textAt(home, "forecast.sarif")).runs);
  });

  it("changes: the API server refuses a port that is too high", async () => {
    await followPage("docs/how-to/changes.md", {
      ...(await withCredentials(
        lab,
        typed(
          'install -D "$KUBECONFIG" .kube/config',
          "kubectl -n shop get deployment/web -o yaml >old.yaml",
          "sed 's/^ *- containerPort: 8080/&0\\n&/' old.yaml >new.yaml",
        ),
      )),
      replace: {
        // The first example runs without a lab. The others need the reader's own chart and plan.
        ...withoutBlocks("tofu show -json plan.out", "helm template"),
        "local,": `lab-${lab},`,
        "27c797ba5a29": "…",
      },
    });
  });

  it("during: a rollout is measured through the workload's Service", async () => {
    const rollout = "kubectl -n shop rollout restart deployment/web && kubectl -n shop rollout status deployment/web";
    const home = await followPage("docs/how-to/during.md", {
      ...(await withCredentials(lab, typed("firedrill init --namespace shop", `echo '${rollout}' >rollout.sh`))),
      replace: {
        "terraform apply -auto-approve": "kubectl -n shop scale deployment/web --replicas 5",
        "helm upgrade --wait web ./chart": "sh rollout.sh",
        "web:8080/cart": "web:80/",
        ...withoutLines("firedrill during --probe", "firedrill during --drill"),
        // These run without a lab.
        ...withoutBlocks("firedrill init --url", "firedrill during --for"),
      },
    });
    assert.equal(globSync("runs/*/report.html", { cwd: home }).length, 2);
  });

  it("gate: the suite holds", async () => {
    const home = await followPage("docs/how-to/gate.md", {
      ...(await withEnvironment(lab, "environments/staging.yaml")),
      files: ["gates/shop.yaml"],
    });
    assert.match(textAt(home, "junit.xml"), /rollout-under-load/);
  });

  it("gameday: both drills of the day run, and the scheduler shows its next runs", async () => {
    const home = await followPage("docs/how-to/gameday.md", {
      ...(await withEnvironment(lab, "staging.yaml")),
      files: ["gameday.yaml", "weekly.yaml"],
      replace: {
        ...confirmed("gameday run gameday.yaml"),
        "name: spring": "name: spring\ncountdown: 1s",
        "firedrill gameday schedule gameday.yaml --env staging.yaml --state state": [
          "firedrill gameday schedule weekly.yaml --env staging.yaml --state state >scheduler.log 2>&1 &",
          "until firedrill status --env staging.yaml --state state | grep -q 'running: process'; do kill -0 $! || break; sleep 1; done; cat scheduler.log",
        ].join("\n"),
        "# in another terminal": "| tee status.txt && kill $! && wait $! # in another terminal",
      },
    });
    assert.match(textAt(home, "status.txt"), /next slots +leader: /);
  });
});
