import { exitCodes, ExpectedError } from "../../runner/core/index.ts";
import { askForName } from "../terminal/confirm.ts";
import { chooseEnvironment } from "../platform/environment-file.ts";
import { visibleLines } from "../terminal/output.ts";
import { agree, revoke } from "../trust/agreements.ts";
import { programsOf } from "../trust/programs.ts";
import { secretsSentBy, whatIsReached } from "../trust/secrets-sent.ts";

/**
 * Shows the programs that an environment file would run and the secrets it would send, and allows those without
 * `--env`.
 */
export async function trustCommand(
  file: string,
  options: { readonly yes?: boolean; readonly revoke?: boolean },
): Promise<number> {
  const say = (text: string): void => void process.stdout.write(visibleLines(`${text}\n`));
  if (options.revoke) {
    revoke(file);
    say(`${file} runs programs and sends secrets only when you name it with --env`);
    return exitCodes.held;
  }
  const { environment } = (await chooseEnvironment({ env: file }))!;
  const programs = await programsOf(environment);
  const secrets = await secretsSentBy({ environment, file });
  if (programs.length + secrets.length === 0) {
    say(`${file} runs no program and sends no secret that needs your agreement`);
    return exitCodes.held;
  }
  if (programs.length > 0) say([`${file} would run:`, ...programs.map(({ says }) => `  ${says}`)].join("\n"));
  if (secrets.length > 0)
    say(
      [
        `${file} reaches ${whatIsReached(environment).join(", ")}, and would send:`,
        ...secrets.map(({ says }) => `  ${says}`),
      ].join("\n"),
    );
  if (!options.yes)
    await askForName(
      environment,
      "agree",
      `agreeing to the ${programs.length > 0 ? "programs" : "secrets"} of ${file}`,
    );
  if (!agree(file, [...programs, ...secrets]))
    throw new ExpectedError(
      `your agreement can't be kept, as your home folder can't be written; set XDG_STATE_HOME to a folder of yours, or name the file each time: --env ${file}`,
    );
  say("trusted; you will have to agree again if any of this changes");
  return exitCodes.held;
}
