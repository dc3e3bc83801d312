import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { mkdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { connect } from "../../runner/platform/clients.ts";
import { connectDns } from "../../runner/platform/dns/client.ts";
import { connectEtcd } from "../../runner/platform/etcd/client.ts";
import { createMask, realClock as clock } from "../../runner/core/index.ts";
import { environmentSchema } from "../../runner/environment/environment.ts";
import { parseEnvironment } from "../../runner/environment/environment-file.ts";
import { EtcdVoters } from "../../runner/probes/etcd/members/voters.ts";
import { tempFolder, put, freePorts } from "../scratch.ts";
import { writeCertificates } from "./certificates.ts";
import { someEtcds } from "./etcds.ts";
import { firedrill } from "./firedrill.ts";
import { startLocalEtcd, type LocalEtcd } from "./local-etcd.ts";

for (const { name, program, etcdctl } of someEtcds)
  describe(`${name} with TLS, at an IPv6 address`, () => {
    let etcd: LocalEtcd;
    let folder: string;
    let port: number;
    const clientFlags = (): string[] =>
      ["ca", "cert", "key"].map((file) => `--${file === "ca" ? "cacert" : file}=${join(folder, `${file}.pem`)}`);
    const ask = (...args: string[]): string =>
      execFileSync(etcdctl, [...clientFlags(), ...args], {
        env: { ...process.env, ETCDCTL_API: "3" },
        encoding: "utf8",
        stdio: "pipe",
      });
    /** Writes an environment file with this etcd section. */
    const environmentFile = (endpoints: string, clusterId: string): string =>
      put(
        folder,
        "environment.yaml",
        `name: own\netcd:\n  endpoints: ${endpoints}\n  clusterId: '${clusterId}'\n  tls: { ca: ca.pem, cert: cert.pem, key: key.pem }\n`,
      );

    before(async () => {
      folder = tempFolder();
      await writeCertificates(folder, ["::1", "localhost"]);
      const [plain, secure] = await freePorts(2);
      port = secure!;
      const clients = `https://[::1]:${port}`;
      const files = ["--cert-file", "cert.pem", "--key-file", "key.pem", "--trusted-ca-file", "ca.pem"].map((word) =>
        word.endsWith(".pem") ? join(folder, word) : word,
      );
      etcd = await startLocalEtcd(1, {
        program,
        // The first lets the test check its health.
        at: { host: "127.0.0.1", port: plain! },
        flags: [
          "--listen-client-urls",
          `http://127.0.0.1:${plain},${clients}`,
          "--advertise-client-urls",
          clients,
          "--client-cert-auth",
          ...files,
        ],
      });
    });
    after(() => etcd.close());

    it("is healthy under every endpoint spelling that etcdctl accepts, and with a decimal or hex id", async () => {
      const id = /"ClusterID" : (\d+)/.exec(
        ask(`--endpoints=https://[::1]:${port}`, "endpoint", "status", "-w", "fields"),
      )![1]!;
      const hexadecimal = BigInt(id).toString(16);
      const spellings = [
        `https://[::1]:${port}`,
        `https://[::1]:${port}/`,
        `[::1]:${port}`,
        `https://[::1]:${port},[::1]:${port}`,
        etcd.endpoints[0]!,
      ];
      for (const [index, spelling] of spellings.entries()) {
        ask(`--endpoints=${spelling}`, "endpoint", "status");
        const { code, stdout, stderr } = await firedrill(
          "whole",
          "--env",
          environmentFile(index % 2 === 0 ? `'${spelling}'` : `['${spelling}']`, index % 2 === 0 ? id : hexadecimal),
        );
        assert.deepEqual([code, stdout, stderr], [0, "own is healthy\n", ""], spelling);
      }
    });

    it("is not healthy if it is another cluster than the file names", async () => {
      const { code, stderr } = await firedrill("whole", "--env", environmentFile(`['https://[::1]:${port}']`, "cafe"));
      assert.equal(code, 3);
      assert.match(
        stderr,
        /^refused: the endpoints are those of etcd cluster [0-9a-f]+, but the environment file names cafe/,
      );
    });

    it("is asked as a voter by its address, even one that it doesn't advertise", async () => {
      for (const endpoint of [`https://[::1]:${port}`, etcd.endpoints[0]!]) {
        const { etcd: settings } = await parseEnvironment(
          readFileSync(environmentFile(`['${endpoint}']`, "0"), "utf8"),
          join(folder, "environment.yaml"),
          { variables: {}, mask: createMask() },
        );
        const world = connect(
          { ...environmentSchema.parse({ name: "own" }), etcd: settings },
          { version: "0", clock, mask: createMask() },
        );
        try {
          const voters = await EtcdVoters.open({ world, clock, name: "members" });
          const [voter] = voters.now();
          assert.equal((await voters.ask(voter!, 20_000)).why, "", endpoint);
        } finally {
          await world.close();
        }
      }
    });

    it("says at once why it rejects our certificate, or the lack of one", async () => {
      const own = join(folder, "own");
      const says = async (cert: string, key: string, scheme = "https"): Promise<string> => {
        const file = put(
          folder,
          "environment.yaml",
          `name: own\netcd: { endpoints: ['${scheme}://[::1]:${port}'], clusterId: cafe, tls: { ca: ca.pem, cert: ${cert}, key: ${key} } }\n`,
        );
        const { code, stderr } = await firedrill("whole", "--env", file);
        assert.equal(code, 2, stderr);
        return stderr;
      };
      mkdirSync(own);
      await writeCertificates(own, ["localhost"], { cert: [-9, -2] });
      assert.match(
        await says("own/cert.pem", "own/key.pem"),
        /our certificate, .*own\/cert\.pem, expired at [-\d]+ [:\d]+ UTC: renew it/,
      );
      await writeCertificates(own, ["localhost"]);
      assert.match(
        await says("own/cert.pem", "own/key.pem"),
        /the member refuses our certificate, .*own\/cert\.pem \(.*\): it has to come from an authority that the member trusts/,
      );
      assert.match(
        await says("cert.pem", "own/key.pem"),
        /^environment: etcd\.tls: the key belongs to a different certificate; check /,
      );
      assert.match(await says("cert.pem", "key.pem", "http"), /the member speaks TLS only: give an https address/);
    });

    it("is found again after all certificates were renewed on disk", async () => {
      const { etcd: settings } = await parseEnvironment(
        `name: own\netcd:\n  endpoints: ['[::1]:${port}']\n  clusterId: '0'\n  tls: { ca: ca.pem, cert: cert.pem, key: key.pem }\n`,
        join(folder, "environment.yaml"),
        { variables: {}, mask: createMask() },
      );
      const fleet = await connectEtcd(settings!, {
        dns: connectDns(undefined),
        clock,
        userAgent: "firedrill/test",
        mask: createMask(),
      });
      try {
        const [member] = fleet.members;
        await member!.put("k", "before", 20_000);
        await etcd.kill(0);
        await writeCertificates(folder, ["::1"]);
        etcd.start(0);
        const deadline = Date.now() + 60_000;
        for (let written = false; !written;) {
          [written] = await Promise.all([
            member!.put("k", "after", 1_000).then(
              () => true,
              () => false,
            ),
            sleep(50),
          ]);
          assert.ok(written || Date.now() < deadline, "no write in time");
        }
        assert.equal((await member!.members(20_000)).length, 1);
      } finally {
        await fleet.close();
      }
    });
  });
