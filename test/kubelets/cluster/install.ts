// Fetches the cluster's programs. scripts/setup.sh installs those that the lab needs too: etcd, nft, ip and nsenter.
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { usualRelease } from "../../../lab/host/fetch-kube-assets.ts";
import { findProgram } from "../../../lab/programs.ts";
import { inPrograms } from "./layout.ts";
import { run, runOutside } from "./processes.ts";

const kubernetes = ["server", "node", "client"].map((part) => `kubernetes-${part}=${usualRelease.version}`);
const sources = [
  { name: "conda", packages: [...kubernetes, "runc", "cni-plugins", "coredns"], fetch: fromCondaForge },
  { name: "debian", packages: ["containerd", "busybox-static", "catatonit"], fetch: fromDebian },
];

export async function install(say: (line: string) => void): Promise<void> {
  for (const { name, packages, fetch } of sources) {
    const [receipt, wanted] = [inPrograms(name, "installed"), packages.join(" ")];
    if (existsSync(receipt) && readFileSync(receipt, "utf8") === wanted) continue;
    say(`fetching ${wanted} into ${inPrograms(name)}`);
    const downloads = inPrograms("downloads");
    for (const folder of [inPrograms(name), downloads]) rmSync(folder, { recursive: true, force: true });
    mkdirSync(downloads, { recursive: true });
    await fetch(packages, inPrograms(name), downloads);
    rmSync(downloads, { recursive: true });
    writeFileSync(receipt, wanted);
  }
}

export async function fromCondaForge(packages: string[], folder: string, downloads: string): Promise<void> {
  if (findProgram("micromamba") === undefined) {
    throw new Error("the kubelets come from conda-forge: install micromamba, and try again");
  }
  const where = ["--root-prefix", downloads, "--prefix", folder, "--override-channels", "--channel", "conda-forge"];
  await runOutside(["micromamba", "create", "--yes", "--quiet", ...where, ...packages]);
}

/** Only unpacked: installing containerd would start a daemon, and remove Docker's own build of it. */
export async function fromDebian(packages: string[], folder: string, downloads: string): Promise<void> {
  const download = () => runOutside(["apt-get", "download", ...packages], { cwd: downloads });
  await download().catch(() => runOutside(["apt-get", "update"]).then(download));
  for (const file of readdirSync(downloads)) await run(["dpkg-deb", "--extract", join(downloads, file), folder]);
}
