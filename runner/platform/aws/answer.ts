import { Readable } from "node:stream";
import { isLook } from "./codes.ts";

interface Answer {
  readonly response: {
    readonly statusCode: number;
    readonly headers: Readonly<Record<string, string>>;
    body?: Readable;
  };
}

/** A 200 whose body is not the action's response: a proxy's page, a truncated response, or nothing. */
export class WrongAnswer extends Error {
  override readonly name = "WrongAnswer";
  /** Tells the SDK to retry read-only calls; a mutating call may have taken effect. */
  readonly $retryable: object | undefined;
  constructor(action: string, text: string) {
    const seen = text.trim() === "" ? "nothing" : text.trim().slice(0, 60);
    super(`${action}: the response is not from AWS (${seen})`);
    this.$retryable = isLook(action) ? {} : undefined;
  }
}

/**
 * Checks that a response is complete and belongs to the action before the SDK parses it. The SDK turns any other XML,
 * or an empty body, into an empty result, and we would believe that nothing carries our tags.
 *
 * @param action such as `DescribeInstances`
 * @param answer the result of the SDK's transport; service errors are left to the SDK
 * @param askedInJson the answer must then be JSON, whatever its content type says
 * @returns the same response, with its body still readable
 * @throws WrongAnswer
 */
export async function requireWholeAnswer<T>(action: string, answer: T, askedInJson = false): Promise<T> {
  const { response } = answer as Answer;
  if (response.statusCode !== 200) return answer;
  const text = response.body ? await textOf(response.body) : "";
  const isJson = askedInJson || action === "GetBucketPolicy" || response.headers["content-type"]?.includes("json");
  const isWhole = isJson ? isObject(text) : isXml(ofS3[action] ?? `${action}Response`, text);
  if (!isWhole) throw new WrongAnswer(action, text);
  response.body = Readable.from([Buffer.from(text)]);
  return answer;
}

/** The query protocols name the root element after the action; S3 returns the requested document without a wrapper. */
const ofS3: Readonly<Record<string, string>> = { GetPublicAccessBlock: "PublicAccessBlockConfiguration" };

/** Parsing is left to the SDK. */
function isXml(name: string, text: string): boolean {
  return new RegExp(`^\\s*(?:<\\?xml[^>]*\\?>\\s*)?<${name}[\\s>]`).test(text) && text.trimEnd().endsWith(`</${name}>`);
}

function isObject(text: string): boolean {
  try {
    return typeof JSON.parse(text) === "object";
  } catch (error) {
    if (error instanceof SyntaxError) return false;
    throw error;
  }
}

async function textOf(body: Readable): Promise<string> {
  const chunks: Buffer[] = [];
  for await (const chunk of body) chunks.push(chunk as Buffer);
  return Buffer.concat(chunks).toString("utf8");
}
