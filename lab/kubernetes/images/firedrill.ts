import { join, relative } from "node:path";
import { paths } from "../../world/mounts.ts";
import type { Image } from "./image.ts";

const runtime = "/opt/firedrill/runtime";
const install = "/opt/firedrill/install";

/** This firedrill itself, for the parts that run in the cluster. */
export const firedrill: Image = {
  name: "firedrill/firedrill",
  entrypoint: [
    join(runtime, relative(paths.runtime, paths.node)),
    `${install}/${relative(paths.install, paths.app)}/cli/main.js`,
  ],
  command: [],
  env: { NODE_NO_WARNINGS: "1" },
  files: {},
  mounts: [
    { source: paths.runtime, target: runtime },
    { source: paths.install, target: install },
  ],
  sizeBytes: 250_000_000,
};
