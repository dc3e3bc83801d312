import { isSecretHeader } from "../../../scenarios/headers.ts";
import { isSecretName } from "../../../scenarios/passwords.ts";
import { lookAlikeIn, placeholdersIn } from "../../../scenarios/placeholders.ts";
import { isReadOnly } from "../../../scenarios/traffic.ts";
import type { RequestSpec } from "./request.ts";

/**
 * Likely mistakes in a request, as phrases that follow `probe <name>`.
 *
 * @returns as `caveats`, those with which it may succeed although the service is down
 */
export function requestWarnings({ url, method, headers, body = "" }: RequestSpec): {
  caveats: string[];
  warnings: string[];
} {
  const caveats = Object.entries(isReadOnly(method) ? {} : headers).flatMap(([name, value]) => {
    const used = placeholdersIn(value);
    if (!/idempoten(?:cy|ce)[-_]?(?:key|token|id)/i.test(name) || used.includes("uuid")) return [];
    const repeats =
      used.length === 0 ? `sends the same ${name} every time` : `repeats the ${name} values of earlier runs`;
    return [`${repeats}, so the service may replay old responses and write nothing; put {{uuid}} in it`];
  });
  const texts = [
    ["URL", url],
    ...Object.entries(headers).map(([name, value]) => [`${name} header`, value]),
    ["body", body],
  ];
  const warnings = (texts as [string, string][]).flatMap(([place, text]) => {
    const found = lookAlikeIn(text);
    if (found === undefined) return [];
    const isReference = /^\$\{(?:env|file):/.test(found);
    const remedy =
      isReference || isSecretName(place)
        ? "put secrets under credentials in the environment file"
        : "only {{uuid}} and {{n}} are filled in";
    const isSecret = place.endsWith(" header") && isSecretHeader(place.split(" ")[0]!, text);
    const shown = isSecret && !isReference ? "what looks like a placeholder" : found;
    return [`sends ${shown} literally in its ${place}; ${remedy}`];
  });
  return { caveats, warnings };
}
