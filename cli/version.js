import { readFileSync } from "node:fs";

/** @returns {{ version: string, repository: { url: string } }} */
function manifest() {
  return JSON.parse(readFileSync(new URL(import.meta.resolve("#own/package.json")), "utf8"));
}

/** firedrill's version, such as `1.2.3`. */
export function version() {
  return manifest().version;
}

/**
 * The web address of the repository.
 * @returns {string | undefined} undefined while the package file has only its placeholder
 */
export function repository() {
  const { hostname, host, pathname } = new URL(manifest().repository.url.replace(/^git\+/, ""));
  return hostname.endsWith(".invalid") ? undefined : `https://${host}${pathname.replace(/\.git$|\/$/, "")}`;
}

/** What a bug report needs. It is meant to be posted in public, so it names no user, host or path. */
export function installation() {
  const os = process.getBuiltinModule("node:os");
  const address = repository();
  return {
    firedrill: version(),
    from: import.meta.resolve("#own/cli/version.js").endsWith("/dist/cli/version.js") ? "package" : "checkout",
    node: process.versions.node,
    os: `${os.type()} ${os.release()}`,
    arch: process.arch,
    cores: os.availableParallelism(),
    memoryBytes: os.totalmem(),
    root: process.getuid?.() === 0,
    reportBugsAt: address ? `${address}/issues` : "the repository that you got firedrill from",
  };
}
