import { existsSync } from "node:fs";
import type { Command } from "commander";
import { dropStrayMarker, steppedInto } from "../inside.ts";
import { usualEnvironmentFile } from "./usual-environment.ts";

/** The commands that work on the platform and nowhere else. */
const onPlatform: ReadonlySet<string> = new Set([
  "run",
  "plan",
  "approve",
  "doctor",
  "health",
  "during",
  "observe",
  "forecast",
  "list",
]);

interface Options {
  /** A gate takes several. */
  readonly env?: string | string[];
  readonly envFrom?: string;
  readonly lab?: string;
  readonly kubeconfig?: string;
  readonly from?: string;
  readonly fits?: boolean;
}

/**
 * Before a command begins: makes its `--env` the file that is to be read, and steps into the platform where that is a
 * lab.
 *
 * @throws ExpectedError when there is no such file, or it may not be used without being named
 */
export async function settlePlatform(command: Command): Promise<void> {
  await dropStrayMarker();
  if (steppedInto() !== undefined) return;
  const { env, envFrom = "none", lab, kubeconfig, from, fits } = command.opts<Options>();
  // A forecast may have no environment file, or use a saved snapshot.
  const works =
    onPlatform.has(command.name()) &&
    (command.name() !== "list" || fits) &&
    kubeconfig === undefined &&
    from === undefined;
  const usual =
    works && env === undefined && lab === undefined && existsSync(usualEnvironmentFile)
      ? usualEnvironmentFile
      : undefined;
  const files = env ?? usual;
  if (files !== undefined && envFrom !== "none") {
    const [{ fromBranch }, { withEachFile }] = await Promise.all([
      import("../trust/from-branch.ts"),
      import("../gate/named-platforms.ts"),
    ]);
    command.setOptionValue(
      "env",
      await (Array.isArray(files)
        ? withEachFile(files, (file) => fromBranch(envFrom, file))
        : fromBranch(envFrom, files)),
    );
  } else if (usual !== undefined) {
    const [{ chooseEnvironment }, { requireMayRun }] = await Promise.all([
      import("./environment-file.ts"),
      import("../trust/may-run.ts"),
    ]);
    await requireMayRun((await chooseEnvironment({ env: usual }))!);
    command.setOptionValue("env", usual);
  }
  if (!works) return;
  const { enterPlatform } = await import("./enter-platform.ts");
  await enterPlatform(command.opts(), {
    measures: ["run", "during", "observe"].includes(command.name()),
    runsCommand: command.name() === "during",
  });
}
