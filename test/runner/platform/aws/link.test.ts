import assert from "node:assert/strict";
import { createHash, generateKeyPairSync } from "node:crypto";
import { readFileSync } from "node:fs";
import { createServer as createProxy, type Server } from "node:http";
import { createServer } from "node:https";
import { connect as connectTcp, type AddressInfo } from "node:net";
import { join } from "node:path";
import { goesDirectly, httpsProxy } from "../../../../runner/platform/proxy.ts";
import { endOfSession } from "../../../../runner/planning/doctor.ts";
import { writeCertificates } from "../../../e2e/certificates.ts";
import { worldOf } from "../worlds.ts";
import { ownAwsHome } from "./own-home.ts";
import { scratchFolder } from "../../scratch.ts";
import { listen, stop } from "../../loopback.ts";

const account = "123456789012";
const ownKeys = "[own]\naws_access_key_id = id\naws_secret_access_key = secret\n";

describe("the connection to AWS", () => {
  const folder = scratchFolder();
  let aws: Server;
  let proxy: Server;
  /** The hosts that the proxy was asked for. */
  const asked: string[] = [];
  let letsThrough = true;
  const port = (server: Server): number => (server.address() as AddressInfo).port;

  before(async () => {
    await writeCertificates(folder, ["localhost"]);
    const answer = `<GetCallerIdentityResponse><GetCallerIdentityResult><Account>${account}</Account></GetCallerIdentityResult></GetCallerIdentityResponse>`;
    aws = createServer(
      { cert: readFileSync(join(folder, "cert.pem")), key: readFileSync(join(folder, "key.pem")) },
      (_request, response) => void response.writeHead(200, { "content-type": "text/xml" }).end(answer),
    );
    proxy = createProxy().on("connect", (request, socket) => {
      asked.push(request.url!);
      if (!letsThrough) return socket.end("HTTP/1.1 403 Forbidden\r\n\r\n");
      const there = connectTcp(port(aws), "127.0.0.1", () => {
        socket.write("HTTP/1.1 200 Connection established\r\n\r\n");
        there.pipe(socket).pipe(there);
      });
      for (const end of [there, socket]) end.on("error", () => [there, socket].forEach((one) => one.destroy()));
      return undefined;
    });
    await Promise.all([aws, proxy].map(listen));
  });
  beforeEach(() => {
    asked.length = 0;
    letsThrough = true;
  });
  after(() => Promise.all([aws, proxy].map(stop)));

  const ask = async (variables: Record<string, string>): Promise<string> => {
    const settings = {
      region: "eu-west-1",
      accountId: account,
      endpoint: `https://localhost:${port(aws)}`,
      credentials: { accessKeyId: "id", secretAccessKey: "secret" },
    };
    const world = worldOf({ aws: settings }, { variables });
    try {
      return await (await world.sts()).accountId();
    } finally {
      await world.close();
    }
  };
  const viaProxy = () => ({ HTTPS_PROXY: `http://127.0.0.1:${port(proxy)}` });
  const bundle = (): string => join(folder, "ca.pem");

  it("uses HTTPS_PROXY, and trusts AWS_CA_BUNDLE", async () => {
    assert.equal(await ask({ ...viaProxy(), AWS_CA_BUNDLE: bundle() }), account);
    assert.deepEqual(asked, [`localhost:${port(aws)}`]);
  });

  describe("for credentials, in the region that the environment names", () => {
    const session = `arn:aws:iam::${account}:user/drills`;
    const home = ownAwsHome();
    beforeEach(() => {
      home.write(
        "config",
        `[profile role]\nrole_arn = arn:aws:iam::${account}:role/drills\nsource_profile = own\n[profile login]\nlogin_session = ${session}\n`,
      );
      home.write("credentials", ownKeys);
      const dpopKey = generateKeyPairSync("ec", { namedCurve: "P-256" }).privateKey.export({
        type: "sec1",
        format: "pem",
      });
      const accessToken = {
        accessKeyId: "id",
        secretAccessKey: "secret",
        sessionToken: "token",
        accountId: account,
        expiresAt: "2020-01-01T00:00:00Z",
      };
      home.write(
        `${createHash("sha256").update(session).digest("hex")}.json`,
        JSON.stringify({ accessToken, clientId: "c", refreshToken: "r", dpopKey }),
      );
      letsThrough = false;
    });
    for (const [profile, what, host] of [
      ["role", "to STS for a role whose profile names none", "sts.eu-south-2.amazonaws.com"],
      ["login", "to where a login by the console is renewed", "eu-south-2.signin.aws.amazon.com"],
    ] as const) {
      it(`leads ${what}`, async () => {
        const world = worldOf(
          { aws: { region: "eu-south-2", accountId: account, profile } },
          { variables: viaProxy() },
        );
        try {
          await assert.rejects(endOfSession(world, { wallMs: Date.now(), takesMs: 60_000 }));
          assert.deepEqual([...new Set(asked)], [`${host}:443`]);
        } finally {
          await world.close();
        }
      });
    }
  });

  it("finds a service in each AWS partition", async () => {
    letsThrough = false;
    const hosts: string[] = [];
    for (const region of ["eu-west-1", "cn-northwest-1", "us-gov-east-1", "us-isob-east-1", "eusc-de-east-1"]) {
      asked.length = 0;
      const settings = { region, accountId: account, credentials: { accessKeyId: "id", secretAccessKey: "secret" } };
      const world = worldOf({ aws: settings }, { variables: viaProxy() });
      try {
        await assert.rejects((await world.iam()).roleArn("drills"), /^ExpectedError: AWS GetRole: the proxy /);
        await assert.rejects((await world.waf()).acls(), /the proxy /);
        hosts.push([...new Set(asked)].join(" "));
      } finally {
        await world.close();
      }
    }
    assert.deepEqual(hosts, [
      "iam.amazonaws.com:443 wafv2.eu-west-1.amazonaws.com:443",
      "iam.cn-north-1.amazonaws.com.cn:443 wafv2.cn-northwest-1.amazonaws.com.cn:443",
      "iam.us-gov.amazonaws.com:443 wafv2.us-gov-east-1.amazonaws.com:443",
      "iam.us-isob-east-1.sc2s.sgov.gov:443 wafv2.us-isob-east-1.sc2s.sgov.gov:443",
      "iam.eusc-de-east-1.amazonaws.eu:443 wafv2.eusc-de-east-1.amazonaws.eu:443",
    ]);
  });

  it("is direct without a proxy, and for hosts in NO_PROXY", async () => {
    assert.equal(await ask({ AWS_CA_BUNDLE: bundle() }), account);
    assert.equal(
      await ask({
        https_proxy: `127.0.0.1:${port(proxy)}`,
        NO_PROXY: "example.com, localhost",
        AWS_CA_BUNDLE: bundle(),
      }),
      account,
    );
    assert.deepEqual(asked, []);
  });

  it("names the proxy that refuses it", async () => {
    letsThrough = false;
    const variables = { ...viaProxy(), AWS_CA_BUNDLE: bundle() };
    await assert.rejects(ask(variables), {
      message: `AWS GetCallerIdentity: the proxy 127.0.0.1:${port(proxy)} does not let us through to localhost (HTTP 403); check HTTPS_PROXY and NO_PROXY`,
    });
  });

  it("names a variable that is invalid", async () => {
    await assert.rejects(ask({ HTTPS_PROXY: "socks5://root:canary@127.0.0.1:1" }), {
      message:
        "the variable HTTPS_PROXY is not a usable proxy; give an HTTP proxy, such as http://proxy.example.com:3128",
    });
    await assert.rejects(
      ask({ AWS_CA_BUNDLE: join(folder, "nothing") }),
      /^ExpectedError: the variable AWS_CA_BUNDLE is .*nothing, which can't be read: .*; give a PEM file with certificates/,
    );
  });

  it("understands NO_PROXY: hosts, domains, ports and *", () => {
    const ec2 = "ec2.eu-west-1.amazonaws.com";
    const cases: [noProxy: string, host: string, isDirect: boolean][] = [
      ["amazonaws.com", ec2, true],
      [".amazonaws.com", ec2, true],
      ["*.amazonaws.com", ec2, true],
      ["aws.com", ec2, false],
      ["EC2.eu-west-1.amazonaws.com:443", ec2, true],
      ["ec2.eu-west-1.amazonaws.com:444", ec2, false],
      ["a,*", "b", true],
      ["", "b", false],
    ];
    for (const [noProxy, host, isDirect] of cases)
      assert.equal(goesDirectly(host, 443, { no_proxy: noProxy }), isDirect, `${noProxy} ${host}`);
    assert.equal(httpsProxy({ HTTPS_PROXY: "", http_proxy: "http://a:1" }), undefined);
    assert.equal(httpsProxy({ HTTPS_PROXY: "http://a:1", https_proxy: "b:2" })?.host, "b:2");
  });
});

describe("the credentials of a profile", () => {
  const home = ownAwsHome();
  const hourMs = 3_600_000;
  /** The messages for a one-hour drill. */
  const said = async (profile: string | undefined, variables: Record<string, string> = {}): Promise<string[]> =>
    (await end({ profile }, variables)).shortcomings;
  const end = async (own: object, variables: Record<string, string> = {}) => {
    const aws = { region: "eu-west-1", accountId: account, endpoint: "http://127.0.0.1:1", ...own };
    const world = worldOf({ aws }, { variables });
    try {
      return await endOfSession(world, { wallMs: Date.now(), takesMs: hourMs });
    } finally {
      await world.close();
    }
  };
  const inMs = (ms: number): string => new Date(Date.now() + ms).toISOString();

  it("are refused if they come from variables and may expire during the drill", async () => {
    Object.assign(process.env, {
      AWS_ACCESS_KEY_ID: "id",
      AWS_SECRET_ACCESS_KEY: "secret",
      AWS_SESSION_TOKEN: "token",
      AWS_CREDENTIAL_EXPIRATION: inMs(hourMs / 2),
    });
    assert.match(
      (await said(undefined)).join(),
      /^the AWS credentials expire at [-\d]+ [\d:]+ UTC, and this may take until .* UTC: log in again, or shorten recovery\.timeout$/,
    );
    process.env["AWS_CREDENTIAL_EXPIRATION"] = inMs(2 * hourMs);
    assert.deepEqual(await said(undefined), []);
  });

  it("get a warning if they are a session with an unknown expiry", async () => {
    const warning = (whose = "") =>
      new RegExp(
        `^the AWS credentials${whose} are a session with no known expiry, and this may take until [-\\d]+ [\\d:]+ UTC: if it expires earlier, the faults can't be undone`,
      );
    const warned = async (own: object): Promise<string> => {
      const { shortcomings, warnings } = await end(own);
      assert.deepEqual(shortcomings, []);
      return warnings.join();
    };
    const keys = { accessKeyId: "id", secretAccessKey: "a-secret" };
    assert.match(await warned({ credentials: { ...keys, sessionToken: "a-token" } }), warning());
    assert.equal(await warned({ credentials: keys }), "");
    home.write(
      "credentials",
      "[copied]\naws_access_key_id = id\naws_secret_access_key = secret\naws_session_token = token\n",
    );
    assert.match(await warned({ profile: "copied" }), warning(" of profile copied"));
    Object.assign(process.env, { AWS_ACCESS_KEY_ID: "id", AWS_SECRET_ACCESS_KEY: "secret" });
    assert.equal(await warned({}), "");
    process.env["AWS_SESSION_TOKEN"] = "token";
    assert.match(await warned({}), warning());
    process.env["AWS_CREDENTIAL_EXPIRATION"] = "soon";
    await assert.rejects(warned({}), /AWS_CREDENTIAL_EXPIRATION.*"soon" is not a valid date/);
    process.env["AWS_CREDENTIAL_EXPIRATION"] = inMs(2 * hourMs);
    assert.equal(await warned({}), "");
  });

  it("are fine if a program renews them, or they never expire", async () => {
    const credentials = {
      Version: 1,
      AccessKeyId: "id",
      SecretAccessKey: "secret",
      SessionToken: "token",
      Expiration: inMs(hourMs / 2),
    };
    home.write("given.json", JSON.stringify(credentials));
    home.write(
      "config",
      `[profile program]\ncredential_process = cat ${join(home.folder, "given.json")}\n[profile broken]\ncredential_process = false\n`,
    );
    home.write("credentials", ownKeys);
    assert.deepEqual(await said("program"), []);
    assert.deepEqual(await said("own"), []);
    await assert.rejects(said("broken"), /AWS credentials: none found in profile broken; .*Command failed/);
  });

  it("say what to do if they need a login, a code or a missing profile", async () => {
    home.write(
      "config",
      `[profile sso]\nsso_start_url = https://sso.test/start\nsso_region = eu-west-1\nsso_account_id = ${account}\nsso_role_name = drills\n[profile code]\nrole_arn = arn:aws:iam::${account}:role/drills\nsource_profile = own\nmfa_serial = arn:aws:iam::${account}:mfa/me\n`,
    );
    home.write("credentials", ownKeys);
    await assert.rejects(said("sso"), {
      message: "AWS credentials: the SSO login has expired; log in again:\n\taws sso login --profile sso\n",
    });
    await assert.rejects(
      said("code"),
      /^ExpectedError: AWS credentials: the profile needs an MFA code \(mfa_serial\).*\n\teval .*aws configure export-credentials --profile code/,
    );
    await assert.rejects(
      said("nosuch"),
      /^ExpectedError: AWS credentials: AWS's configuration files have no profile nosuch; check aws\.profile/,
    );
    await assert.rejects(said(undefined, { AWS_PROFILE: "nosuch" }), /have no profile nosuch/);
  });
});
