import { Resolver } from "node:dns/promises";

const resolver = new Resolver({ timeout: 1_000, tries: 1 });
/** A name server's replies for names that it doesn't know, or has no address for. */
const answers = new Set(["ENOTFOUND", "ENODATA"]);

/**
 * Asks the name server for a service.
 *
 * @returns why there was no answer, as `ETIMEOUT`; undefined when there was one, whatever it says
 */
export async function silenceOfNameServer(service: string): Promise<string | undefined> {
  try {
    await resolver.resolve4(`${service}.svc.cluster.local`);
    return undefined;
  } catch (error) {
    const { code = "ESERVFAIL" } = error as NodeJS.ErrnoException;
    return answers.has(code) ? undefined : code;
  }
}
