/**
 * npm runs this before it publishes. Without the repository's address, the package's page has no pictures or links,
 * and bug reports have nowhere to go. A dry run publishes nothing, so it may proceed.
 */
import { repository } from "../cli/version.js";

if (repository() === undefined && process.env.npm_config_dry_run !== "true") {
  process.stderr.write("not published: repository.url in package.json is still a placeholder; fill in the address\n");
  process.exitCode = 1;
}
