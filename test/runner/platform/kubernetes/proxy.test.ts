import assert from "node:assert/strict";
import { proxyByVariables } from "../../../../runner/platform/kubernetes/proxy.ts";

const proxy = "http://proxy:3128";
const api = "https://api.example.com";

describe("the API server's proxy, from variables", () => {
  const cases: [server: string, variables: Record<string, string>, expected: string | undefined][] = [
    [api, { HTTPS_PROXY: proxy }, proxy],
    [api, { https_proxy: "proxy:3128" }, proxy],
    [api, { HTTPS_PROXY: proxy, https_proxy: "http://other" }, proxy],
    [api, { HTTP_PROXY: proxy }, undefined],
    ["http://api.example.com", { HTTP_PROXY: proxy }, proxy],
    [api, { HTTPS_PROXY: "socks5://proxy:1080" }, "socks5://proxy:1080"],
    ["https://localhost:6443", { HTTPS_PROXY: proxy }, undefined],
    ["https://127.0.0.3:6443", { HTTPS_PROXY: proxy }, undefined],
    ["https://[::1]:6443", { HTTPS_PROXY: proxy }, undefined],
  ];
  for (const [server, variables, expected] of cases) {
    it(`${server} with ${JSON.stringify(variables)}: ${expected ?? "none"}`, () =>
      assert.equal(proxyByVariables(new URL(server), variables), expected));
  }

  const leftOut: [noProxy: string, server: string, direct: boolean][] = [
    ["*", api, true],
    ["example.com", api, true],
    ["example.com", "https://example.com", true],
    ["example.com", "https://anexample.com", false],
    [".example.com", "https://example.com", false],
    ["*.example.com", api, true],
    ["other, API.example.com:6443", "https://api.example.com:6443", true],
    ["api.example.com:6443", api, false],
    ["api.example.com:443", api, true],
    ["10.0.0.0/8", "https://10.1.2.3:6443", true],
    ["10.0.0.0/8", "https://11.1.2.3:6443", false],
    ["10.0.0.0/99", "https://10.1.2.3:6443", false],
    ["10.1.2.3", "https://10.1.2.3:6443", true],
    ["10.1.2.3:443", "https://10.1.2.3:6443", false],
    ["fd00::/8", "https://[fd00::7]:6443", true],
    ["fd00::7", "https://[fd00::7]:6443", true],
    ["", api, false],
  ];
  for (const [noProxy, server, direct] of leftOut) {
    it(`NO_PROXY=${noProxy} ${direct ? "leaves out" : "does not mean"} ${server}`, () => {
      assert.equal(
        proxyByVariables(new URL(server), { HTTPS_PROXY: proxy, NO_PROXY: noProxy }),
        direct ? undefined : proxy,
      );
    });
  }

  it("is rejected if invalid, without showing a possible password", () => {
    assert.throws(
      () => proxyByVariables(new URL(api), { HTTPS_PROXY: "ftp://me:secret@proxy" }),
      (error: Error) =>
        /variable HTTPS_PROXY is not a usable proxy/.test(error.message) && !error.message.includes("secret"),
    );
  });
});
