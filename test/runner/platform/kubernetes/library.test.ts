import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { join } from "node:path";

const library = join(import.meta.dirname, "../../../../runner/platform/kubernetes/library.ts");

/** Loads it in a new process, and returns which of the library's files were loaded. */
function loadedFiles(): string[] {
  const script = `
    import { registerHooks } from 'node:module';
    const files = [];
    registerHooks({ load: (url, context, next) => (files.push(url), next(url, context)) });
    const { loadKubernetesLibrary } = await import(${JSON.stringify(library)});
    const loaded = await loadKubernetesLibrary();
    if (Object.values(loaded).some((part) => part === undefined)) throw new Error('a part is missing');
    new loaded.KubeConfig().loadFromString('{ "apiVersion": "v1", "kind": "Config" }');
    console.log(JSON.stringify(files));`;
  return JSON.parse(
    execFileSync(process.execPath, ["--input-type=module", "-e", script], { encoding: "utf8" }),
  ) as string[];
}

describe("the Kubernetes library", () => {
  it("is loaded without its model classes, its proxy and exec code, and most of undici", () => {
    const files = loadedFiles();
    assert.ok(files.some((url) => url.endsWith("/@kubernetes/client-node/dist/config.js")));
    assert.deepEqual(
      files.filter((url) => /\/client-node\/dist\/gen\/(models|apis|types|index)/.test(url)),
      [],
    );
    assert.ok(files.some((url) => url.includes("/undici/lib/web/fetch/")));
    assert.deepEqual(
      files.filter((url) => /\/node_modules\/(socks|ws|undici\/index\.js)/.test(url)),
      [],
    );
  });

  it("lets probes run between the requests of a burst", async () => {
    const { fetch } = await import("../../../../runner/platform/kubernetes/transports.ts");
    const order: string[] = [];
    const dispatcher = {
      dispatch(): never {
        order.push("request");
        setImmediate(() => order.push("turn"));
        throw new Error("not sent");
      },
    };
    await Promise.allSettled(Array.from({ length: 6 }, () => fetch("http://127.0.0.1/", { dispatcher })));
    assert.equal(order.filter((one) => one === "request").length, 6);
    assert.ok(order.indexOf("turn") <= 2, order.join());
  });

  it("is complete for anyone who imports all of it later", async () => {
    const { loadKubernetesLibrary } = await import("../../../../runner/platform/kubernetes/library.ts");
    const part = await loadKubernetesLibrary();
    const whole = await import("@kubernetes/client-node");
    assert.equal(typeof whole.V1Status, "function");
    assert.equal(whole.KubeConfig, part.KubeConfig);
  });
});
