import assert from "node:assert/strict";
import { shownUrl } from "../../scenarios/passwords.ts";
import { partsOf, shownCommand, shownText } from "../../scenarios/private-values.ts";

describe("what records may have", () => {
  for (const [url, shown] of [
    ["http://shop/maps?key=abc&n={{n}}&empty=", "http://shop/maps?key=***&n={{n}}&empty="],
    ["https://ada:abc@shop/a?abc#abc", "https://***@shop/a?***#***"],
    ["/cart?page=2", "/cart?page=***"],
    ["http://shop:8080/health", "http://shop:8080/health"],
    ["is it up?", "is it up?"],
  ] as const)
    it(`of ${url} is ${shown}`, () => assert.equal(shownUrl(url), shown));

  for (const [command, shown] of [
    ["./stop.sh --password abc $names", "./stop.sh --password *** $names"],
    ["mysql -pabc --user=abc -e abc 123456", "mysql *** --user=*** -e *** ***"],
    [
      "kubectl scale deployment/web -n shop --replicas=0 --token abc",
      "kubectl scale deployment/web -n shop --replicas=0 --token ***",
    ],
    ["aws ec2 stop-instances --instance-ids i-0a1b", "aws ec2 stop-instances --instance-ids i-0a1b"],
    ["curl -u abc https://shop/stop?key=abc", "curl -u *** https://shop/stop?key=***"],
    ["sh /opt/stop.sh /wJalrXUtnFEMI7K7MDENGbPxRfiCY", "sh /opt/stop.sh ***"],
    ["rm -f down", "rm -f down"],
  ] as const)
    it(`of ${command} is ${shown}`, () => assert.equal(shownCommand(command.split(" ")).join(" "), shown));

  it("of settings is their names and amounts, and no content, whatever its key is called", () => {
    const shown = (setting: string, text: string): string => shownText(setting.split("."), text);
    assert.deepEqual(
      [shown("queueName", "jobs"), shown("to.labels.app", "web"), shown("delay.latency", "200ms")],
      ["jobs", "web", "200ms"],
    );
    for (const setting of ["sql", "neverSeenBefore", "expect.json.name", "replace.body.type", "headers.x-name"])
      assert.equal(shown(setting, "ada"), "***", setting);
  });

  it("of an echo lacks each value of a query, a form or a JSON body", () => {
    assert.deepEqual(["http://a/?b=one&c=t%20wo", "b=one&c=two", '{"b":"one","c":["two"]}'].map(partsOf), [
      ["one", "t wo"],
      ["one", "two"],
      ["one", "two"],
    ]);
  });
});
