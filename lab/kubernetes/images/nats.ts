import { paths } from "../../world/mounts.ts";
import { usualPath } from "../kubelet/runtime/programs.ts";
import type { Image } from "./image.ts";
import { underInit } from "./init.ts";

/** The server that the user gave, or the one that is installed on this machine. */
export const nats: Image = {
  name: "docker.io/library/nats",
  entrypoint: [...underInit.entrypoint, "nats-server"],
  command: [],
  env: { PATH: `${paths.programs}:${usualPath}` },
  files: underInit.files,
  mounts: [{ source: paths.programs, target: paths.programs }],
  sizeBytes: 18_000_000,
};
