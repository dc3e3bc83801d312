/** The name of a probe's stream. Journals and `report.json` hold it only as text, such as `members/peer-1`. */
interface StreamName {
  readonly probe: string;
  /** Tells the streams of one probe apart: a target, an observer, or both. It is empty for a probe's only stream. */
  readonly path: readonly string[];
}

export function formatStreamName(probe: string, ...path: readonly string[]): string {
  return [probe, ...path].join("/");
}

/** Decodes a name that was read from a file. The name of a probe has no slash. */
export function parseStreamName(name: string): StreamName {
  const [probe = "", ...path] = name.split("/");
  return { probe, path };
}
