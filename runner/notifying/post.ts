import https from "node:https";

// As an import statement it would load Node's own undici as well.
const http = process.getBuiltinModule("node:http");

/**
 * Returns the response's status. Redirects aren't followed, so nothing goes to a host that the environment file doesn't
 * name.
 */
export function postJson(
  url: string,
  { headers, body }: Message,
  userAgent: string,
  signal: AbortSignal,
): Promise<number> {
  const send = url.startsWith("https:") ? https.request : http.request;
  return new Promise((resolve, reject) => {
    const options = {
      method: "POST",
      agent: false,
      signal,
      headers: {
        ...headers,
        "content-type": "application/json",
        "content-length": Buffer.byteLength(body),
        "user-agent": userAgent,
      },
    };
    const request = send(url, options, (answer) => {
      // The body is ignored, however long it is.
      answer.on("error", () => undefined).destroy();
      resolve(answer.statusCode ?? 0);
    });
    request.on("error", reject);
    request.end(body);
  });
}

export interface Message {
  readonly headers: Readonly<Record<string, string>>;
  readonly body: string;
}
