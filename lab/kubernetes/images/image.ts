/** What a node has instead of a container image: a program of the host's, run in a root of its own. */
export interface Image {
  /** Looks like an image reference, without a tag. */
  readonly name: string;
  /** What runs when the pod doesn't say. */
  readonly entrypoint: readonly string[];
  readonly command: readonly string[];
  readonly env: Readonly<Record<string, string>>;
  /** Files that the image brings, by their paths. */
  readonly files: Readonly<Record<string, string>>;
  /** Files and folders of the machine that appear in it, read-only. */
  readonly mounts?: readonly { readonly source: string; readonly target: string }[];
  /** Its size, as a node reports it. */
  readonly sizeBytes: number;
}
