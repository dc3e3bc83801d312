import type { Environment } from "../environment/index.ts";

/** An `aws` command line to run by hand, with the environment's region and profile. */
export function awsCommand({ aws }: Environment, ...words: readonly string[]): string {
  const where = aws ? ["--region", aws.region, ...(aws.profile === undefined ? [] : ["--profile", aws.profile])] : [];
  return ["aws", ...words, ...where].join(" ");
}
