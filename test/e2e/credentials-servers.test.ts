import assert from "node:assert/strict";
import { requestSchema } from "../../scenarios/traffic.ts";
import { eventually } from "../eventually.ts";
import { resultOf } from "../runner/platform/http/sending.ts";
import { worldOf } from "../runner/platform/worlds.ts";
import { afterTest, freePort, put, tempFolder } from "../scratch.ts";
import { createAuthority } from "./certificates.ts";
import { reader, serve, startSeaweed, writer } from "./store-servers.ts";

const basic = { username: "drills", password: "canary-password" };
const bcrypt = "$2b$04$abcdefghijklmnopqrstuuag0.YlF7tv7WKWN7rgqJ5KkJ9XU2wny";

function worldWith(url: string, settings: object) {
  const traffic = { hosts: ["127.0.0.1"], maxRate: "10/s", maxRequests: 100 };
  const world = worldOf({
    traffic,
    prometheus: { url },
    credentials: { [new URL(url).origin]: { ...settings, quoteResponses: true } },
  });
  afterTest(() => world.close());
  return world;
}

async function send(url: string, settings: object, spec: object = {}): Promise<string> {
  const sender = (await worldWith(url, settings).http()).sender(requestSchema.parse({ url, ...spec }));
  afterTest(() => sender.close());
  await sender.ready?.();
  return resultOf(sender);
}

async function setUp() {
  const [folder, port, { ca, issue }] = [tempFolder(), await freePort(), await createAuthority()];
  const { cert, key } = await issue("CN=api", ["api.test"]);
  const trusting = { ca: put(folder, "ca", ca), serverName: "api.test" };
  const tls = { ...trusting, cert: put(folder, "cert", cert), key: put(folder, "key", key) };
  return { folder, port, url: `https://127.0.0.1:${port}`, trusting, tls };
}

describe("credentials", function () {
  this.timeout("3m");

  it("get past nginx's client certificates and basic authentication", async () => {
    const { folder, port, url, trusting, tls } = await setUp();
    const config = `daemon off; master_process off; pid pid; events {}
      http {
        ${["client_body", "proxy", "fastcgi", "uwsgi", "scgi"].map((name) => `${name}_temp_path ${name};`).join(" ")}
        access_log off;
        server {
          listen 127.0.0.1:${port} ssl http2;
          ssl_certificate cert; ssl_certificate_key key; ssl_verify_client on; ssl_client_certificate ca;
          auth_basic shop; auth_basic_user_file ${put(folder, "users", `drills:{PLAIN}${basic.password}`)};
          location / { add_header x-echo $http_authorization; empty_gif; }
        }
      }`;
    const nginx = ["env", `PATH=${process.env["PATH"]}:/usr/sbin`, "nginx", "-e", "stderr"];
    await serve(port, [...nginx, "-p", folder, "-c", put(folder, "nginx.conf", config)]);
    for (const http2 of [false, true]) {
      assert.equal(await send(url, { ...basic, tls }, { http2, expect: { headers: { "x-echo": "Basic ***" } } }), "ok");
      assert.match(await send(url, { ...basic, password: "mistyped", tls }, { http2 }), /^401/);
      assert.match(await send(url, { ...basic, tls: trusting }, { http2 }), /^400.*certificate/);
      assert.match(await send(url, basic, { http2 }), /^tls/);
    }
  });

  it("get past those of Prometheus", async () => {
    const { folder, port, url, tls } = await setUp();
    const web = {
      basic_auth_users: { drills: bcrypt },
      tls_server_config: {
        cert_file: tls.cert,
        key_file: tls.key,
        client_ca_file: tls.ca,
        client_auth_type: "RequireAndVerifyClientCert",
      },
    };
    await serve(port, [
      "prometheus",
      `--config.file=${put(folder, "config.yml", "{}")}`,
      `--web.config.file=${put(folder, "web.yml", JSON.stringify(web))}`,
      `--storage.tsdb.path=${folder}/data`,
      `--web.listen-address=127.0.0.1:${port}`,
    ]);
    await eventually("Prometheus", async () => (await send(`${url}/-/ready`, { ...basic, tls })) === "ok");
    const query = async (password: string) =>
      (await worldWith(url, { ...basic, password, tls }).prometheus()).query("1 + 2", AbortSignal.timeout(20_000));
    assert.equal((await query(basic.password)).samples[0]!.value, 3);
    await assert.rejects(query("mistyped"), /401 \(Unauthorized\); check credentials.*password/);
  });

  it("sign requests that SeaweedFS accepts @nightly", async () => {
    const bucket = `${await startSeaweed()}/team`;
    const by = (credentials: object) => ({ sigv4: { service: "s3", region: "eu-west-1", credentials } });
    const upload = { method: "PUT", body: "größe {{n}}", headers: { "X-Amz-Meta-Id": "{{uuid}}" } };
    assert.equal(await send(`${bucket}/a%20b/{{n}}`, by(writer), upload), "ok");
    assert.equal(await (await fetch(`${bucket}/a%20b/0`)).text(), "größe 0");
    assert.equal(await send(`${bucket}?prefix=a%20b/&list-type=2`, by(reader), { expect: { body: "a b/0" } }), "ok");
    assert.match(await send(`${bucket}/other`, by(reader), upload), /^403/);
    assert.match(await send(bucket, by({ ...writer, secretAccessKey: "mistyped" })), /^403.*SignatureDoesNotMatch/);
  });
});
