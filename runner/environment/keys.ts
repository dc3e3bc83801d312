import { z } from "zod";

type Section = Readonly<Record<string, unknown>>;

/** What a key holds. For a list or a record, what each of its values holds. */
type Kind =
  /** None of the others. Includes addresses that get no secret of this file, such as the targets of probes. */
  | {
      readonly is: "plain";
      /** For a record: a value may come from a variable or a file instead, and is then a secret. */
      readonly orSecret?: true;
    }
  /** Never shown. May come from a variable or a file. */
  | {
      readonly is: "secret";
      /** For headers, which may hold a word such as `staging`: a literal is masked in other texts only if it looks like a key, or its name suggests one. */
      readonly byName?: true;
    }
  /** Goes with a secret, and may come from the same places. Shown if it is written literally. */
  | { readonly is: "username" }
  /** A file or folder on this machine, relative to the environment file. May come from a variable. */
  | {
      readonly is: "path";
      /** Must not depend on the shell, as it decides who may run what. */
      readonly literal?: true;
      /** A URL, such as `s3://bucket`, is accepted too, and counts as an address. The path is not resolved, as it may be a mistyped URL. */
      readonly orUrl?: true;
      /** The file may name programs, so it is read before it is trusted. */
      readonly format?: "kubeconfig" | "ssh-config";
    }
  /** A server that firedrill connects to: a URL, or `host:port` with a `tls` key beside it. */
  | {
      readonly is: "address";
      readonly proxy: ProxyUse;
      /** All but its origin may be a credential, and is never shown. */
      readonly secretPath?: true;
      /**
       * A database's URL, which may list several hosts. A login in it is moved to the keys `username` and `password`
       * beside it, and the key `tls` says whether it is encrypted.
       */
      readonly connectionString?: true;
      /** Without the key `tls` beside it, a login to another machine uses TLS. */
      readonly tlsByDefault?: true;
    }
  /** An image, or a program on the platform's machines. Its default needs no trust. */
  | { readonly is: "program" }
  /** A program and its arguments, run on this machine. Its scripts are trusted and approved by their content. */
  | { readonly is: "command" }
  /** A section whose commands are trusted and approved as one. */
  | { readonly is: "command-group" }
  /** A list of files with code, trusted and approved by their content and by that of what they import. */
  | { readonly is: "modules" };

/** Whether HTTPS_PROXY applies. With `preferred`, a server that the proxy can't reach is tried directly. */
export type ProxyUse = "always" | "preferred" | "never";

export type Declaration = (Kind | { readonly is?: undefined }) & {
  /**
   * May differ between two people who mean the same run, so approvals leave it out. Secrets, usernames and paths always
   * are. On a section, it covers all its keys.
   */
  readonly personal?: true;
  /** Needed for undoing, or to report on it, so a watchdog Job gets it. On a section, it is the default of its keys. */
  readonly undo?: boolean;
  /** Names the platform, so it has to stay readable in journals. */
  readonly identifies?: true;
  /** It makes firedrill send something of the user's, such as `the file`, and so needs trust. */
  readonly sends?: string;
  /** On a record whose names are servers: the URL that a name stands for. */
  readonly addressOf?: (name: string) => string | undefined;
  /** Becomes an argument of `ssh`: always, or if the function says so. */
  readonly sshArgument?: true | ((section: Section, environment: Section) => boolean);
};

/**
 * What each key of the environment file is. End the key's schema with `.register(keys, { is: "secret" })`. Masking, the
 * TLS check, trust, approvals, the watchdog's copy and the use of proxies follow from that.
 */
export const keys = z.registry<Declaration>();

/** A text that may be left out, but is never empty. */
export const optionalText = z.string().min(1).optional();

export interface Key {
  readonly schema: z.core.$ZodType;
  /** Includes what it inherits. */
  readonly declared: Declaration;
  /** By name, with `*` for the names of a record. A list has the keys of its items. */
  readonly children: ReadonlyMap<string, Key>;
}

/** A schema's keys with their declarations. */
export function keyTree(schema: z.core.$ZodType, inherited: Declaration = {}): Key {
  const layers = layersOf(schema);
  const declared = Object.assign({}, inherited, ...layers.map((layer) => keys.get(layer))) as Declaration;
  const { is, personal, undo } = declared;
  const ofSection = { ...(personal && { personal }), ...(undo && { undo }), ...(is === "plain" && { is }) };
  const children = layers.flatMap((layer): [string, Key][] => {
    if (layer instanceof z.ZodRecord) return [["*", keyTree(layer.valueType, declared)]];
    if (!(layer instanceof z.ZodObject)) return [];
    return Object.entries<z.ZodType>(layer.shape).map(([name, child]) => [name, keyTree(child, ofSection)]);
  });
  return { schema, declared, children: new Map(children) };
}

/** A schema, and those that it wraps. */
function layersOf(schema: z.core.$ZodType): z.core.$ZodType[] {
  if (schema instanceof z.ZodUnion) return [schema, ...schema.options.flatMap(layersOf)];
  if (schema instanceof z.ZodPipe) return [schema, ...layersOf(schema.in)];
  // Lists, and wrappers such as `optional` and `default`.
  return "unwrap" in schema ? [schema, ...layersOf((schema as z.ZodOptional).unwrap())] : [schema];
}

export function childOf({ children }: Key, name: string): Key | undefined {
  return children.get(name) ?? children.get("*");
}

/** The keys that have none below them, by their full names: `notify.slack.*.token`. */
export function leavesOf(key: Key, path: readonly string[] = []): [name: string, declared: Declaration][] {
  if (key.children.size === 0) return [[path.join("."), key.declared]];
  return [...key.children].flatMap(([name, child]) => leavesOf(child, [...path, name]));
}

/** A text that has to have some form, as a time or an id does, is no place for a secret. */
export function takesAnyText({ schema }: Key): boolean {
  // Not about a run: a sample.
  const sample = "Any text, of any form.";
  return z.safeParse(schema, sample).success || z.safeParse(schema, [sample]).success;
}
