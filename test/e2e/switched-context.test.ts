import assert from "node:assert/strict";
import { basename, join } from "node:path";
import { put, textAt } from "../scratch.ts";
import { env, project, run } from "./fault-plugin-project.ts";

const kubeconfig = (current: string, server = `https://${current}.test`): string =>
  `current-context: ${current}
contexts: [{ name: ${current}, context: { cluster: ${current} } }]
clusters: [{ name: ${current}, cluster: { server: "${server}" } }]
`;

/** Like kubectl, it acts on the current context, and fails if that isn't defined. */
const script = `context=$(sed -n 's/^current-context: //p' "$KUBECONFIG")
grep -q "$context.test" "$KUBECONFIG" || exit 1
if [ "$1" = is-off ]; then grep -q off "$2/$context"; else printf "$1" > "$2/$context"; fi
`;

describe("a switch of the kube context during a fault", function () {
  this.timeout(300_000);

  function inStaging(kind: "command" | "plugin", lasts: string) {
    const context = `const context = /current-context: (.*)/.exec(fs.readFileSync(process.env.KUBECONFIG, "utf8"))[1]`;
    const own = project({
      fault: `for: ${lasts}, select: { names: [a] }`,
      environment: "limits: { external: 1 }\noptIn: { labels: { chaos: yes } }",
      code: {
        inject: `${context}; return write(context, "off")`,
        isActive: `${context}; return read(context) === "off"`,
        undo: `${context}; return write(context, "restored")`,
      },
    });
    const { cwd, outside, variables } = own;
    for (const name of ["staging", "production"]) put(outside, name, "on");
    const inShell = (name: string, text: string): void =>
      void Object.assign(variables, { KUBECONFIG: put(outside, name, text) });
    inShell("kubeconfig", kubeconfig("staging"));
    if (kind === "command") {
      put(cwd, "scale.sh", script);
      const [off, undo, inForce] = ["off", "restored", "is-off"].map((word) => ["sh", "scale.sh", word, outside]);
      const commands = {
        ok: { run: ["true"], use: "probe" },
        scale: { run: off, undo, inForce, hits: { external: ["web"] } },
      };
      put(cwd, "env.yaml", JSON.stringify({ name: basename(cwd), limits: { external: 1 }, commands }));
      const fault = `faults: [{ id: f, kind: command, run: scale, for: ${lasts} }]`;
      put(cwd, "drill.yaml", textAt(join(cwd, "drill.yaml")).replace(/^faults:.*/m, fault));
    }
    return { ...own, inShell, clusters: () => [textAt(outside, "staging"), textAt(outside, "production")] };
  }

  async function killed({ inForce }: ReturnType<typeof inStaging>): Promise<void> {
    const { child, ended } = await inForce("--no-watchdog");
    child.kill("SIGKILL");
    await ended;
  }

  for (const kind of ["command", "plugin"] as const) {
    it(`doesn't move the undo of a ${kind}`, async () => {
      const { exits, inShell, clusters, until } = inStaging(kind, "5s");
      const ended = exits(0, ...run);
      await Promise.race([ended, until("the fault", () => clusters()[0] === "off")]);
      inShell("kubeconfig", kubeconfig("production"));
      await ended;
      assert.deepEqual(clusters(), ["restored", "on"]);
    });

    it(`doesn't move the recovery of a ${kind} from another shell`, async () => {
      const own = inStaging(kind, "10m");
      await killed(own);
      own.inShell("other-kubeconfig", kubeconfig("production"));
      await own.exits(0, "recover", ...env);
      assert.deepEqual(own.clusters(), ["restored", "on"]);
    });
  }

  it("keeps a command's fault pending while its context leads to another cluster", async () => {
    const own = inStaging("command", "10m");
    await killed(own);
    own.inShell("kubeconfig", kubeconfig("staging", "https://new-staging.test"));
    assert.match(await own.exits(6, "recover", ...env), /began with context staging .* at https:\/\/staging\.test/);
    assert.deepEqual(own.clusters(), ["off", "on"]);
    own.inShell("kubeconfig", kubeconfig("staging"));
    await own.exits(0, "recover", ...env);
    assert.deepEqual(own.clusters(), ["restored", "on"]);
  });
});
