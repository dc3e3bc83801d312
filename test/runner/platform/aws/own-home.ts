import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { scratchFolder } from "../../scratch.ts";

/** Gives each test of a suite its own home folder for AWS's files, and none of this machine's AWS variables. */
export function ownAwsHome() {
  const before = { ...process.env };
  const forget = (): void => {
    for (const name of Object.keys(process.env)) if (/^(AWS_|HOME$)/.test(name)) delete process.env[name];
  };
  const home = {
    folder: "",
    write: (name: string, text: string): void => writeFileSync(join(home.folder, name), text),
  };
  beforeEach(() => {
    forget();
    home.folder = scratchFolder();
    Object.assign(process.env, {
      HOME: home.folder,
      AWS_CONFIG_FILE: join(home.folder, "config"),
      AWS_SHARED_CREDENTIALS_FILE: join(home.folder, "credentials"),
      AWS_LOGIN_CACHE_DIRECTORY: home.folder,
      AWS_EC2_METADATA_DISABLED: "true",
    });
  });
  afterEach(() => {
    forget();
    Object.assign(process.env, before);
  });
  return home;
}
