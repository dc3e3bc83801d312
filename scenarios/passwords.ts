/**
 * Secrets in URLs; the first group of each pattern is the text before the secret. A leading `$` marks a variable, not a
 * secret. Lengths are bounded because these run on arbitrary text.
 */
const inAddresses = [
  // Not a port, and not the tag of an image before its digest.
  /(:\/\/[^\s"'<>:/?#@[]{0,200}:)(?!\$|\d*[/?#,;)])[^\s"<>]{1,500}(?=@(?!sha\d+:))/g,
  // A user such as `admin@server`, or an email address. A slash makes it a git address: `git@host:team/repo@v1`.
  /(:\/\/[\w.%+-]{1,100}@[\w.-]{1,200}:)(?!\$|\d*[,;)])[^\s"<>/]{1,500}(?=@)/g,
  /(https?:\/\/)(?!\$)[\w.~%-]{1,500}(?=@)/gi,
  /(:\/\/[^\s"'<>?]{1,500}\?(?:[^\s"'<>]{0,500}&)?(?:[\w-]{0,30}(?:token|secret|password|api[_-]?key|signature)|sig)=)(?![$*])[\w.~%+/=-][\w.~%+/=:@!$*^|-]*(?<!:)/gi,
  /(hooks\.slack\.com\/services\/T\w+\/B\w+\/)\w+/g,
];

/** Masks the passwords and keys in a text's URLs, whether or not they were declared as secrets. */
export function withoutPasswords(text: string): string {
  if (!text.includes("://")) return text;
  let safe = text;
  for (const pattern of inAddresses) {
    // A URL may have several keys, and each round masks the last one.
    for (let before = ""; before !== safe;) [before, safe] = [safe, safe.replaceAll(pattern, "$1***")];
  }
  return safe;
}

/** For the names of variables, flags and headers. */
export function isSecretName(name: string): boolean {
  return /pass(word|wd|phrase)|(^|[^a-z])pass$|secret|token|credential|authorization|cookie|(api|access|private)[_-]?key/i.test(
    name,
  );
}

/** An empty text, or one that firedrill fills in, such as `{{uuid}}`. */
export const placeholder = /^(?:\{\{?\w+\}?\})?$/;

/** A URL or a path without its login, the values of its query, and its fragment. Any other text is unchanged. */
export function shownUrl(text: string): string {
  const [, start, query = "", fragment] = /^((?:[a-z][\w+.:-]*:\/\/|\/)[^?#]*)(?:\?([^#]*))?(#.+)?$/is.exec(text) ?? [];
  if (start === undefined) return text;
  const shownQuery = query.replaceAll(/(?<=^|&)([^&=]*=)?([^&]*)/g, (all, name: string | undefined, value: string) =>
    placeholder.test(value) ? all : `${name ?? ""}***`,
  );
  const address = start.replace(/(?<=:\/\/)[^/]*@/, "***@");
  return `${address}${text.startsWith(`${start}?`) ? `?${shownQuery}` : ""}${fragment ? "#***" : ""}`;
}
