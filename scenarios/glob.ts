/** Whether {@link matchesGlob} understands it: relative to the repository root, with `*`, `**`, `?`, `{a,b}`. */
export function isGlob(glob: string): boolean {
  return glob !== "" && !/^[!/]|[[\]\\]|^\.\.?\/|\/$/.test(glob) && /^(?:[^{}]|\{[^{}]+\})*$/.test(glob);
}

/**
 * `*` and `?` match within one path segment, `**` any number of folders. Tracks every reachable position in the path
 * instead of using a regular expression, which could backtrack for years on a few stars.
 *
 * @param path with slashes, relative to the same root as the glob
 */
export function matchesGlob(path: string, glob: string): boolean {
  const characters = [...path];
  return after(tokensOf(glob), new Set([0]), characters).has(characters.length);
}

type Places = ReadonlySet<number>;

function tokensOf(glob: string): string[] {
  return glob.match(/\*\*\/|\*\*|\{[^{}]+\}|[^]/gu) ?? [];
}

function after(tokens: readonly string[], from: Places, path: readonly string[]): Places {
  return tokens.reduce((places, token) => step(token, places, path), from);
}

function step(token: string, from: Places, path: readonly string[]): Places {
  if (token === "**/") return folders(from, path);
  if (token === "**") return onwards(from, path, () => true);
  if (token === "*") return onwards(from, path, (character) => character !== "/");
  if (token.length > 1 && token.startsWith("{")) {
    // Inside braces, `**` is just two stars and doesn't cross folders.
    return new Set(
      token
        .slice(1, -1)
        .split(",")
        .flatMap((choice) => [...after([...choice], from, path)]),
    );
  }
  const fits = (character: string | undefined): boolean =>
    token === "?" ? character !== undefined && character !== "/" : character === token;
  return new Set([...from].filter((place) => fits(path[place])).map((place) => place + 1));
}

function onwards(from: Places, path: readonly string[], fits: (character: string) => boolean): Places {
  const places = new Set(from);
  for (const [place, character] of path.entries()) if (places.has(place) && fits(character)) places.add(place + 1);
  return places;
}

function folders(from: Places, path: readonly string[]): Places {
  const places = new Set(from);
  for (const [place, character] of path.entries()) {
    if (!places.has(place) || character === "/") continue;
    const slash = path.indexOf("/", place);
    if (slash !== -1) places.add(slash + 1);
  }
  return places;
}
