import assert from "node:assert/strict";
import { ExpectedError, seeded } from "../../../../runner/core/index.ts";
import { worldOf } from "../worlds.ts";
import { ownAwsHome } from "./own-home.ts";
import { startServer, type TestServer } from "../http/server.ts";

const account = "123456789012";

// The expectations are what the aws command does with the same files.
describe("AWS's configuration files", () => {
  const home = ownAwsHome();
  let server: TestServer;
  let url: string;
  /** The path and the key of each request. */
  const asked: string[] = [];

  beforeEach(async () => {
    asked.length = 0;
    server = await startServer((request, response) => {
      asked.push(`${request.url} ${/Credential=(\w+)/.exec(request.headers.authorization ?? "")?.[1]}`);
      const action = new URLSearchParams(server.requests.at(-1)!.body).get("Action")!;
      const given =
        "<Credentials><AccessKeyId>role</AccessKeyId><SecretAccessKey>a-secret</SecretAccessKey><SessionToken>a-token</SessionToken><Expiration>2100-01-01T00:00:00Z</Expiration></Credentials>";
      response
        .writeHead(200, { "content-type": "text/xml" })
        .end(
          `<${action}Response><${action}Result><Account>${account}</Account>${given}</${action}Result></${action}Response>`,
        );
    });
    ({ url } = server);
  });
  afterEach(() => server.close());

  /** Calls GetCallerIdentity. */
  const ask = async (
    profile: string | undefined,
    { config = "", credentials = "" },
    variables: Record<string, string> = {},
    endpoint?: string,
  ): Promise<string[]> => {
    home.write("config", config);
    home.write("credentials", credentials);
    const aws = {
      region: "eu-west-1",
      accountId: account,
      ...(profile !== undefined && { profile }),
      ...(endpoint !== undefined && { endpoint }),
    };
    Object.assign(process.env, variables);
    const world = worldOf({ aws }, { variables });
    try {
      asked.length = 0;
      await (await world.sts()).accountId();
      return [...asked];
    } finally {
      await world.close();
      for (const name of Object.keys(variables)) delete process.env[name];
    }
  };
  const keys = (id: string): string => `aws_access_key_id = ${id}\naws_secret_access_key = a-secret\n`;

  it("accept any profile name, and keys as people write them", async () => {
    const profiles: [name: string, files: { config?: string; credentials?: string }][] = [
      ["my team", { config: `[profile "my team"]\n${keys("one")}` }],
      ["kim's", { config: `[profile "kim's"]\n${keys("one")}` }],
      ["my team", { config: `[profile my\\ team]\n${keys("one")}` }],
      ["my team", { credentials: `[my team]\n${keys("one")}` }],
      ["my big team", { credentials: `[my big team]\n${keys("one")}` }],
      ["prod", { config: `[profile   'prod'] ; mine\n  AWS_ACCESS_KEY_ID: one\n  Aws_Secret_Access_Key: a-secret\n` }],
      ["prod", { config: `[profile prod]\n${keys("other")}`, credentials: `[prod]\n${keys("one")}` }],
      [
        "prod",
        {
          config: `[profile prod]\ncredential_process = echo\n  '{"Version":1,"AccessKeyId":"one",\n  "SecretAccessKey":"a-secret"}'\n`,
        },
      ],
      [
        "prod",
        {
          config: `[profile prod]\nrole_arn = arn:aws:iam::${account}:role/drills\nsource_profile = my team\nendpoint_url = ${url}/sts\n[profile "my team"]\n${keys("one")}`,
        },
      ],
      ["default", { config: `[default]\n${keys("one")}` }],
    ];
    for (const [name, files] of profiles) {
      const requests = await ask(name, files, {}, url);
      assert.deepEqual(
        requests,
        files.config?.includes("role_arn") ? ["/sts/ one", "/ role"] : ["/ one"],
        JSON.stringify(files),
      );
    }
  });

  it("use the endpoints of the chosen profile, whatever AWS_PROFILE is", async () => {
    const config = `[default]\nendpoint_url = ${url}/default\n${keys("usual")}
[profile one]\nendpoint_url = ${url}/one\n${keys("one")}
[profile parts]\nservices = my own\nendpoint_url = ${url}/rest\n${keys("parts")}
[profile ec2]\nservices = other\nendpoint_url = ${url}/rest\n${keys("ec2")}
[profile ignoring]\nignore_configured_endpoint_urls = True\nendpoint_url = ${url}/no\n${keys("ignoring")}
[services "my own"]\nec2 =\n  endpoint_url = ${url}/ec2\nsts =\n  endpoint_url = ${url}/sts\n[services other]\nec2 =\n  endpoint_url = ${url}/ec2\n`;
    const cases: [profile: string | undefined, variables: Record<string, string>, request: string][] = [
      [undefined, {}, "/default/ usual"],
      ["one", {}, "/one/ one"],
      ["one", { AWS_PROFILE: "default" }, "/one/ one"],
      [undefined, { AWS_PROFILE: "one" }, "/one/ one"],
      ["parts", { AWS_PROFILE: "one" }, "/sts/ parts"],
      ["ec2", {}, "/rest/ ec2"],
      ["parts", { AWS_ENDPOINT_URL: `${url}/all` }, "/all/ parts"],
      ["parts", { AWS_ENDPOINT_URL: `${url}/all`, AWS_ENDPOINT_URL_STS: `${url}/own` }, "/own/ parts"],
    ];
    for (const [profile, variables, request] of cases)
      assert.deepEqual(await ask(profile, { config }, variables), [request], `${profile} ${JSON.stringify(variables)}`);
    // The proxy is asked for AWS's own endpoint, not for any of those above.
    const proxy = { HTTPS_PROXY: url };
    await assert.rejects(ask("ignoring", { config }, proxy), /the proxy 127\.0\.0\.1:\d+ /);
    await assert.rejects(
      ask("one", { config }, { ...proxy, AWS_IGNORE_CONFIGURED_ENDPOINT_URLS: "true" }),
      /the proxy 127\.0\.0\.1:\d+ /,
    );
  });

  it("report references to what doesn't exist", async () => {
    const sso = `sso_account_id = ${account}\nsso_role_name = drills\n`;
    await assert.rejects(
      ask("a", { config: `[profile a]\nsso_session = my corp\n${sso}` }, {}, url),
      /^ExpectedError: AWS credentials: profile a logs in with sso-session my corp, which AWS's configuration file doesn't have/,
    );
    await assert.rejects(
      ask(
        "a",
        {
          config: `[profile a]\nsso_session = my corp\n${sso}[sso-session "my corp"]\nsso_region = eu-west-1\nsso_start_url = https://sso.test/start\n`,
        },
        {},
        url,
      ),
      {
        message: "AWS credentials: the SSO login has expired; log in again:\n\taws sso login --profile a\n",
      },
    );
    await assert.rejects(
      ask("a", { config: `[profile a]\nservices = b\n${keys("one")}` }),
      /profile a in AWS's configuration file names services b, but there is no section \[services b\]/,
    );
  });

  it("are either used or rejected with a message, however damaged", async () => {
    const whole = `[default]\nregion = eu-west-1\n[profile "my team"]\nrole_arn = arn:aws:iam::${account}:role/drills\nsource_profile = own\nendpoint_url = §
[profile own]\n${keys("one")}s3 =\n  max_concurrent_requests = 20\n[profile sso]\nsso_session = corp\nsso_account_id = ${account}\nsso_role_name = drills\n[sso-session corp]\nsso_region = eu-west-1\nsso_start_url = https://sso.test/start\n[services all]\nsts =\n  endpoint_url = §\n`;
    const { next: rng } = seeded(7);
    const pick = <T>(all: readonly T[]): T => all[Math.floor(rng() * all.length)]!;
    const bits = [
      "[",
      "]",
      '"',
      "'",
      "=",
      ":",
      "\n",
      " ",
      "\\",
      "#",
      "\0",
      "__proto__",
      "constructor",
      "toString",
      "profile",
      "services = all\n",
      "source_profile = sso\n",
      "credential_source = Environment\n",
      "\r",
      "\uFEFF",
    ];
    for (let round = 0; round < 100; round += 1) {
      let config = whole;
      for (let change = 0; change <= rng() * 4; change += 1) {
        const from = Math.floor(rng() * config.length);
        config = `${config.slice(0, from)}${rng() < 0.6 ? pick(bits) : ""}${config.slice(from + Math.floor(rng() ** 3 * 30))}`;
      }
      // Endpoints are never damaged, so that no other host is contacted.
      config = config.replaceAll("§", `${url}/`);
      const profile = pick(["default", "my team", "own", "sso", "constructor", "__proto__"]);
      await ask(profile, { config }, { HTTPS_PROXY: url }, rng() < 0.8 ? url : undefined).catch((error: unknown) => {
        assert.ok(error instanceof ExpectedError, `${String(error)}\n${profile}\n${config}`);
        assert.doesNotMatch(error.message, /undefined|TypeError|is not a function/, config);
      });
    }
  });
});
