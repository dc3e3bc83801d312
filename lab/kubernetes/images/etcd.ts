import { paths } from "../../world/mounts.ts";
import { usualPath } from "../kubelet/runtime/programs.ts";
import type { Image } from "./image.ts";

/** The etcd that the lab's members run. */
export const etcd: Image = {
  name: "quay.io/coreos/etcd",
  entrypoint: [],
  command: ["etcd"],
  env: { PATH: `${paths.programs}:${usualPath}` },
  files: {},
  mounts: [{ source: paths.programs, target: paths.programs }],
  sizeBytes: 21_000_000,
};
