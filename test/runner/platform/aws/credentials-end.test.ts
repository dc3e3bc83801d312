import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { endOfCredentials } from "../../../../runner/platform/aws/credentials-end.ts";
import type { AwsEnvironment, AwsLink } from "../../../../runner/platform/aws/link.ts";

const minuteMs = 60_000;

describe("the end of a login to AWS", () => {
  const names = ["HOME", "AWS_CONFIG_FILE", "AWS_SHARED_CREDENTIALS_FILE"] as const;
  const before = names.map((name) => [name, process.env[name]] as const);
  let home: string;
  beforeEach(() => {
    home = mkdtempSync(join(tmpdir(), "firedrill-login-"));
    mkdirSync(join(home, ".aws/sso/cache"), { recursive: true });
    Object.assign(process.env, {
      HOME: home,
      AWS_CONFIG_FILE: join(home, "config"),
      AWS_SHARED_CREDENTIALS_FILE: join(home, "credentials"),
    });
  });
  afterEach(() => {
    for (const [name, value] of before) {
      if (value === undefined) delete process.env[name];
      else process.env[name] = value;
    }
    rmSync(home, { recursive: true });
  });

  const inMs = (ms: number): string => new Date(Date.now() + ms).toISOString();
  /** Of a role's credentials that last for half an hour, for a drill of an hour. */
  const endOf = (profile: string, token: object): ReturnType<typeof endOfCredentials> => {
    writeFileSync(
      join(home, "config"),
      `[profile p]\n${profile}\n[sso-session work]\nsso_start_url = https://sso.test/start\n`,
    );
    for (const login of ["work", "https://sso.test/start"])
      writeFileSync(
        join(home, ".aws/sso/cache", `${createHash("sha1").update(login).digest("hex")}.json`),
        JSON.stringify({ accessToken: "a", ...token }),
      );
    const credentials = {
      accessKeyId: "id",
      secretAccessKey: "secret",
      sessionToken: "token",
      expiration: new Date(Date.now() + 30 * minuteMs),
    };
    return endOfCredentials(
      { credentials } as unknown as AwsLink,
      { profile: "p", region: "eu-west-1" } as AwsEnvironment,
      {},
      Date.now() + 60 * minuteMs,
    );
  };

  it("is told by the login where that does not renew itself", async () => {
    const early = inMs(45 * minuteMs);
    assert.equal(await endOf("sso_start_url = https://sso.test/start", { expiresAt: early }), Date.parse(early));
    assert.equal(await endOf("sso_start_url = https://sso.test/start", { expiresAt: inMs(90 * minuteMs) }), undefined);
  });

  it("is not known of one that does, whose client may be registered for weeks", async () => {
    const renewed = { refreshToken: "r", registrationExpiresAt: inMs(90 * 24 * 60 * minuteMs) };
    assert.equal(await endOf("sso_session = work", { ...renewed, expiresAt: inMs(45 * minuteMs) }), "unknown");
    assert.equal(await endOf("sso_session = work", { ...renewed, expiresAt: inMs(90 * minuteMs) }), undefined);
  });

  it("is not known of one by aws login", async () => {
    assert.equal(await endOf("login_session = arn:aws:iam::123456789012:user/kim", {}), "unknown");
  });
});
