import assert from "node:assert/strict";
import { followPage } from "../e2e/follow-page.ts";
import { sharedLab } from "../e2e/shared-lab.ts";
import { textAt } from "../scratch.ts";
import { confirmed, typed, withoutBlocks, withoutLines } from "./adapt.ts";
import { withCredentials, withEnvironment } from "./lab-reader.ts";

describe("the how-tos for etcd and AWS, in a lab", function () {
  this.timeout("5m");
  let lab: string;
  beforeEach(async () => void (lab = await sharedLab()));

  it("write-a-drill: the drill is valid, and holds", async () => {
    await followPage("docs/how-to/write-a-drill.md", {
      ...(await withEnvironment(lab, "staging.yaml")),
      files: ["my-drill.yaml"],
      replace: { "for: 5s": "for: 1s", "stableFor: 10s": "stableFor: 1s" },
    });
  });

  it("etcd-chores: the members are defragmented", async () => {
    await followPage("docs/how-to/etcd-chores.md", {
      ...(await withEnvironment(lab, "environments/default.yaml")),
      // The page's script needs hosts with systemd, on which test/hosts/etcd-chores.test.ts runs it.
      replace: withoutBlocks("firedrill run etcd-restore"),
    });
  });

  it("aws: the zone is refused until its machines are tagged, and then holds", async () => {
    await followPage("docs/how-to/aws.md", {
      ...(await withCredentials(
        lab,
        typed(
          "mkdir .aws",
          `printf '[profile staging]\\nregion=%s\\nendpoint_url=%s\\naws_access_key_id=%s\\naws_secret_access_key=%s\\n' $AWS_REGION $AWS_ENDPOINT_URL $AWS_ACCESS_KEY_ID $AWS_SECRET_ACCESS_KEY >.aws/config`,
        ),
      )),
      replace: {
        "http://10.0.0.11:2379": "${ETCDCTL_ENDPOINTS%%,*}",
        // The steps that the page's text describes.
        "firedrill plan zone-partition": [
          "sed -i 's/instances: 1/instances: 3/; s/etcdMembersDown: 1/etcdMembersDown: 3/' environments/default.yaml",
          "firedrill plan zone-partition --set zone=eu-west-1a >refusal 2>&1   # exits with 3",
          `cat refusal; grep -o 'aws .*create.*tags .*' refusal | sh -ex && sleep 3`,
          "firedrill plan zone-partition",
        ].join("\n"),
        ...confirmed("run zone-partition", "run zone-and-etcd.yaml"),
        "for: 1m": "for: 12s",
        "run aws-zone-loss": "run aws-zone-loss --yes --set power-is-back-after=10s --set refill-within=8s",
      },
    });
  });

  it("margin: etcd holds with four members lost, and breaks with five", async () => {
    const home = await followPage("docs/how-to/margin.md", {
      ...(await withEnvironment(lab, "environments/default.yaml")),
      replace: {
        ...withoutLines("firedrill margin retry-storm", "firedrill margin service-pod", "firedrill margin zone"),
        // Two runs find the edge, but are too few to confirm it.
        "1..7": "4..5 --runs 2 >search.txt   # exits with 4",
      },
    });
    assert.match(textAt(home, "search.txt"), /run 1 at 4\s+holds\s+run 2 at 5\s+breaks/);
  });
});
