import { askOnce } from "./ask-once.ts";
import { metadataAddress } from "./names.ts";

const answerWithinMs = 2_000;

/** What the instance metadata service says under `/latest/meta-data/`. @throws when it doesn't know, or is silent */
export async function instanceMetadata(path: string): Promise<string> {
  const token = await send("PUT", "/latest/api/token", { "x-aws-ec2-metadata-token-ttl-seconds": "60" });
  return send("GET", `/latest/meta-data/${path}`, { "x-aws-ec2-metadata-token": token });
}

async function send(method: "GET" | "PUT", path: string, headers: Record<string, string>): Promise<string> {
  const { status, text } = await askOnce({ host: metadataAddress, path, method, headers, withinMs: answerWithinMs });
  if (status !== 200) throw new Error(`${path}: ${text}`);
  return text;
}
