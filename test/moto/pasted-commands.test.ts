import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { once } from "node:events";
import { createServer, request } from "node:http";
import type { AddressInfo } from "node:net";
import { text } from "node:stream/consumers";
import { promisify } from "node:util";
import { commandsIn } from "../printed-commands.ts";
import { afterTest, put } from "../scratch.ts";
import { createAccount, useMoto, variablesFor, zones } from "./moto.ts";

describe("a printed aws command, pasted into a shell that has another profile", () => {
  const moto = useMoto();

  async function stateOf(id: string): Promise<string> {
    type Answer = { Reservations: [{ Instances: [{ State: { Name: string } }] }] };
    const { Reservations } = await moto.boto3<Answer>("ec2", "describe_instances", { InstanceIds: [id] });
    return Reservations[0].Instances[0].State.Name;
  }

  /** Passes calls on to moto, but refuses to start the instances in `refused`. */
  async function startProxy(refused: ReadonlySet<string>): Promise<string> {
    const server = createServer((incoming, response) => {
      text(incoming).then(
        (body) => {
          const call = new URLSearchParams(body);
          if (call.get("Action") === "StartInstances" && refused.has(call.get("InstanceId.1")!)) {
            const error = "<Code>Unsupported</Code><Message>there is no capacity</Message>";
            return void response.writeHead(400).end(`<Response><Errors><Error>${error}</Error></Errors></Response>`);
          }
          const { method, url, headers } = incoming;
          request(new URL(url!, moto.aws.endpoint), { method, headers }, (answer) =>
            answer.pipe(response.writeHead(answer.statusCode!, answer.headers)),
          ).end(body);
        },
        () => response.destroy(),
      );
    });
    await once(server.listen(0, "127.0.0.1"), "listening");
    afterTest(() => void server.close().closeAllConnections());
    return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  }

  it("starts the instance that the undo could not, and neither one that it started nor one that is terminated", async () => {
    const account = await createAccount(moto);
    const launch = () => account.launch(account.subnets[0]!);
    const [started, terminated, stuck] = [await launch(), await launch(), await launch()];
    const refused = new Set([stuck]);
    const { region, accountId } = moto.aws;
    const user = moto.newUser({ aws: { region, accountId, endpoint: await startProxy(refused) } });
    put(user.home, ".aws/credentials", "[default]\naws_access_key_id = moto\naws_secret_access_key = not-a-real-key\n");
    const drill = user.drill({
      probes: { others: { kind: "instances-running", select: { role: "app", notZone: zones[0] }, timeout: "20s" } },
      baseline: { for: "1s" },
      faults: [{ id: "stop", kind: "instance-stop", for: "5m", select: { names: [started, terminated, stuck] } }],
      slos: [{ name: "the other zones run", probe: "others", always: true }],
      limits: { zones: 1, instances: 3 },
      recovery: { timeout: "5s", stableFor: "1s", undoTimeout: "10s" },
    });
    const running = user.start("run", drill, "--env", "env.yaml", "--yes", "--no-watchdog");
    await running.says(/fault stop: injected/);
    await moto.boto3("ec2", "terminate_instances", { InstanceIds: [terminated] });
    running.child.kill("SIGINT");
    const { code, stdout } = await running.ended;
    assert.equal(code, 6, stdout);

    const commands = [...new Set(commandsIn(stdout))];
    assert.deepEqual(commands.join().match(/\bi-\w+/g), [stuck], stdout);
    refused.clear();
    const env = { ...process.env, ...variablesFor(user.home), AWS_PROFILE: "production", AWS_REGION: "us-east-1" };
    await promisify(execFile)("sh", ["-e", "-c", commands.join("\n")], { env });
    assert.deepEqual([await stateOf(started), await stateOf(stuck)], ["running", "running"]);
  });
});
