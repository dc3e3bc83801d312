import { isSecretName, withoutPasswords, shownUrl } from "../../scenarios/passwords.ts";
import { ExpectedError } from "./errors.ts";

export const masked = "***";

/** What records have in place of a private response's words. It names the key that would show them. */
// Not about a run: a placeholder, like the one above.
export const hidden = "[hidden, see quoteResponses]";

/** Any text of a response goes through this on its way into a message. */
export type Quote = (text: string) => string;

export function quoteFor({ isPrivate }: { readonly isPrivate: boolean }): Quote {
  return (text) => (isPrivate && text !== "" ? hidden : text);
}

/** Shorter values occur in almost any text: masking them would leave nothing readable. */
const fewestCharacters = 4;
/** A PEM key has a few thousand characters, as does a session token. */
const mostCharacters = 32_768;
/**
 * Secrets of at least this length are also searched for in encoded forms; the base64 of shorter ones matches too many
 * texts.
 */
const fewestInDisguise = 8;
/** Lines of a key of at least this length are searched for individually; shorter ones are `-----END` and the like. */
const fewestInALine = 16;
/** Results for recurring texts, such as the reasons of answers, are cached. */
const mostRemembered = 5_000;
const longestRemembered = 200;

/** Masking part of one of these words would make a journal unreadable, and an undo impossible. */
const ownWords =
  "run.started plan phase baseline inject recover undo done fault.intent fault.injected fault.failed fault.undone observations blind " +
  "milestone abort note notification delivered calls run.ended finished no-baseline aborted interrupted failed not-undone instance group volume member door " +
  "leader endpoint node available running terminated pending ready created scheduled started gone registered etcd-write etcd-members " +
  "etcd-quorum kubernetes-api true false null";

interface SecretOptions {
  /** The secret's name, for the error if it can't be masked: `etcd.password`. */
  readonly of: string;
  /** What is shown in its place; three asterisks when left out. */
  readonly shownAs?: string;
}

/**
 * The secrets of this process, and how to remove them from its output. Journal, reports, output and errors all use the
 * same mask. It grows as credentials are loaded, and hides a secret wherever it appears, even if the platform echoes
 * it.
 */
export interface Mask {
  /**
   * Hides this value from now on: as it is, in base64, in URLs, in JSON, in XML and in hex. An empty value is ignored.
   *
   * @throws ExpectedError for a value that can't be hidden without garbling other texts
   */
  add(secret: string, options: SecretOptions): void;
  /** The text without secrets: those that were added, and passwords in URLs. */
  text(text: string): string;
  /** Plain data with every text in it masked, keys included; the same object when there was nothing to mask. */
  data<T>(value: T): T;
}

export function createMask(): Mask {
  const needles = new Map<string, string>();
  let longestFirst: [needle: string, shownAs: string][] | undefined;
  const remembered = new Map<string, string>();

  /** One at a time: the forms of just a few keys exceed the size limit of a regular expression. */
  const search = (given: string): string => {
    // Longest first: of two secrets with the same prefix, the longer one must not leave its tail behind.
    longestFirst ??= [...needles].sort(([a], [b]) => b.length - a.length);
    let safe = given;
    for (const [needle, shownAs] of longestFirst)
      if (safe.includes(needle)) safe = safe.replaceAll(needle, () => shownAs);
    return withoutPasswords(safe);
  };
  const text = (given: string): string => {
    if (needles.size === 0 || given.length < fewestCharacters) return withoutPasswords(given);
    const known = remembered.get(given);
    if (known !== undefined) return known;
    const safe = search(given);
    if (given.length <= longestRemembered) {
      if (remembered.size >= mostRemembered) remembered.clear();
      remembered.set(given, safe);
    }
    return safe;
  };
  const data = (value: unknown): unknown => {
    if (typeof value === "string") return text(value);
    if (typeof value !== "object" || value === null) return value;
    if (Array.isArray(value)) {
      const items = value.map(data);
      return items.some((item, index) => !Object.is(item, value[index])) ? items : value;
    }
    const entries = Object.entries(value).map(([key, item]) => [text(key), data(item)] as const);
    const before = Object.entries(value);
    const changed = entries.some(
      ([key, item], index) => key !== before[index]![0] || !Object.is(item, before[index]![1]),
    );
    return changed ? Object.fromEntries(entries) : value;
  };
  return {
    add(secret, { of, shownAs = masked }) {
      // Files end in a newline that is not part of the secret.
      const value = secret.trim();
      if (value === "" || needles.has(value)) return;
      const why = whyNotMaskable(value);
      if (why !== undefined) throw new ExpectedError(`${of} ${why}`);
      for (const form of formsOf(value)) if (!needles.has(form)) needles.set(form, shownAs);
      longestFirst = undefined;
      remembered.clear();
    },
    text,
    data: data as Mask["data"],
  };
}

/**
 * Masks the query of a URL or a path wherever a message repeats it. Together with its path, even `?key=1` is
 * unmistakable. Any other text is ignored.
 */
export function hideQuery(url: string, mask: Pick<Mask, "add">): void {
  if (!/^(?:https?:\/\/|\/)[^?#]*[?#]/i.test(url)) return;
  for (const form of [url, URL.parse(url, "http://host")?.href ?? url]) {
    const given = form.replace(/^https?:\/\/[^/?#]*(?=\/)/i, "");
    const shownAs = shownUrl(given);
    if (shownAs !== given && whyNotMaskable(given) === undefined) mask.add(given, { of: "a query", shownAs });
  }
}

/**
 * A mask for another program's output, which may echo its input: it hides the values of arguments and variables whose
 * names suggest a secret. That is a guess, so it is not applied to any other text.
 */
export function maskForProgram(args: readonly string[], variables: Readonly<Record<string, string | undefined>>): Mask {
  const words = args.flatMap((arg) => arg.split(/\s+/));
  const assigned = args.flatMap((arg) =>
    [...arg.matchAll(/([\w.-]+)=(?=("[^"]*"|'[^']*'|[^\s,]+))/g)].map(([, name, value]) => [name!, value!] as const),
  );
  const flagged = words.flatMap((word, index) => (/^-[\w.-]+$/.test(word) ? [[word, words[index + 1]] as const] : []));
  const mask = createMask();
  for (const [name, given = ""] of [...Object.entries(variables), ...assigned, ...flagged]) {
    const value = given.replaceAll(/^["']|["']$/g, "");
    if (isSecretName(name) && !value.startsWith("--") && whyNotMaskable(value) === undefined)
      mask.add(value, { of: name });
  }
  return mask;
}

/**
 * A mask for the answers to one probe, which may echo the secrets that it sends. Those may be ordinary words, so they
 * are not searched for in any other text.
 */
export function maskForEchoes(sent: readonly string[], mask: Pick<Mask, "text">): Pick<Mask, "text"> {
  const own = createMask();
  for (const value of sent.flatMap((one) => [one, one.replace(/^\w{1,64} +/, "")]))
    if (whyNotMaskable(value) === undefined) own.add(value, { of: "a setting" });
  return { text: (text) => own.text(mask.text(text)) };
}

/** Why a value can't be masked, as a phrase that follows its name; undefined if it can. */
export function whyNotMaskable(secret: string): string | undefined {
  const value = secret.trim();
  if (value.length < fewestCharacters) {
    return `has fewer than ${fewestCharacters} characters: such a short secret can't be kept out of journals and reports; use a longer one`;
  }
  if (value.length > mostCharacters)
    return `has more than ${mostCharacters} characters, so it is probably not a secret but some other file`;
  if (ownWords.includes(value))
    return "is one of firedrill's own words, or part of one: it can't be kept out of journals and reports; use a different one";
  return undefined;
}

function formsOf(secret: string): Set<string> {
  const forms = new Set([secret]);
  const add = (form: string): void => {
    if (form.length >= fewestCharacters) forms.add(form);
  };
  // Keys span many lines, and a message may show just one, or replace the line breaks with spaces.
  const lines = secret.split(/\r?\n/).filter((line) => line.length >= fewestInALine && !line.startsWith("-----"));
  for (const plain of [secret, ...(secret.includes("\n") ? [secret.replaceAll(/\s*\n\s*/g, " "), ...lines] : [])]) {
    add(plain);
    for (const escaped of escapesOf(plain)) add(escaped);
    if (plain.length >= fewestInDisguise) for (const disguise of disguisesOf(plain)) add(disguise);
  }
  return forms;
}

/** As programs escape it in URLs, JSON (once or nested, by us or by Go) and XML. */
function escapesOf(text: string): string[] {
  const inJson = (plain: string): string => JSON.stringify(plain).slice(1, -1);
  const byGo = (json: string): string =>
    json.replaceAll(/[<>&\u2028\u2029]/g, (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`);
  const inUrl = encodeURIComponent(text.toWellFormed());
  const strict = inUrl.replaceAll(/[!'()*]/g, (character) => `%${character.charCodeAt(0).toString(16).toUpperCase()}`);
  const urls = [inUrl, strict, encodeURI(text.toWellFormed())];
  const lowerCase = urls.map((url) => url.replaceAll(/%[0-9A-F]{2}/g, (code) => code.toLowerCase()));
  const json = [
    inJson(text),
    byGo(inJson(text)),
    inJson(inJson(text)),
    inJson(byGo(inJson(text))),
    text.replaceAll(/["'\\]/g, String.raw`\$&`),
  ];
  const xml = text.replaceAll("&", "&amp;").replaceAll("<", "&lt;").replaceAll(">", "&gt;").replaceAll('"', "&quot;");
  const quotes = [
    xml.replaceAll("'", "&apos;"),
    xml.replaceAll("'", "&#39;"),
    xml.replaceAll("&quot;", "&#34;").replaceAll("'", "&#39;"),
  ];
  return [...urls, ...lowerCase, ...urls.map((url) => url.replaceAll("%20", "+")), ...json, xml, ...quotes];
}

/**
 * In base64 (both alphabets) and in hex. Inside a longer text, such as `user:password` in basic auth, the secret's
 * base64 depends on its offset: there are three variants, each without the end characters that it shares with its
 * neighbours.
 */
function disguisesOf(text: string): string[] {
  const bytes = Buffer.from(text);
  const base64 = [0, 1, 2].map((before) => {
    const encoded = Buffer.concat([Buffer.alloc(before), bytes])
      .toString("base64")
      .replace(/=+$/, "");
    const shared = ((before + bytes.length) * 4) % 3 === 0 ? 0 : 1;
    return encoded.slice(Math.ceil((before * 4) / 3), encoded.length - shared);
  });
  const forUrls = base64.map((encoded) => encoded.replaceAll("+", "-").replaceAll("/", "_"));
  return [...base64, ...forUrls, bytes.toString("hex"), bytes.toString("hex").toUpperCase()];
}
