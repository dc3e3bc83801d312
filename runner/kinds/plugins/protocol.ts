/** What firedrill and a plugin's process send each other, as JSON. */
import { z } from "zod";
import type { JsonSchema } from "../../../scenarios/json-schema.ts";
import type { Path } from "../../../scenarios/yaml-tree.ts";
import type { FaultPlugin, ProbePlugin } from "../plugin.ts";
import type { Operation, Settings } from "./session.ts";

export interface PluginFile {
  readonly file: string;
  /** Where it runs; by default in the folder of its file. */
  readonly cwd?: string;
  /** The SHA-256 of each file that it may load, by real path. */
  readonly hashes: Readonly<Record<string, string>>;
}

export interface Description extends Pick<
  ProbePlugin,
  "name" | "summary" | "description" | "example" | "wording" | "defaults"
> {
  readonly schema: JsonSchema;
  readonly hasAddresses: boolean;
  /** Set if it has `write` and `readBack`. */
  readonly store?: { readonly seesDuplicates: boolean };
}

export const faultMethods = ["targets", "prepare", "inject", "isActive", "undo", "describe"] as const;
export type FaultMethod = (typeof faultMethods)[number];

export interface FaultDescription extends Omit<FaultPlugin<z.ZodObject, unknown, boolean>, FaultMethod | "schema"> {
  readonly schema: JsonSchema;
  /** The functions that it has. */
  readonly methods: readonly FaultMethod[];
}

export interface FaultCall {
  readonly method: FaultMethod;
  readonly settings: Settings;
  readonly context: object;
}

export interface FaultReply {
  readonly returned?: unknown;
}

/** Calls one of the functions that firedrill offers during a request. */
export type Remote = <T>(service: string, argument: unknown, options?: object) => Promise<T>;

/** The real schema is code, so the plugin's process checks the values. This one only names and explains the keys. */
export function shapeOf({ properties = {}, required = [] }: JsonSchema): z.ZodRawShape {
  const keys = Object.entries(properties).map(([key, written]) => {
    const any = z.unknown().meta({ ...(written as object), id: undefined });
    return [key, required.includes(key) ? any : any.optional()] as const;
  });
  return Object.fromEntries(keys);
}

/** Given on standard input. The first two are answered on {@link replyFd}; `serve` goes on over IPC. */
export type Task =
  | { readonly type: "describe" }
  | { readonly type: "inspect"; readonly settings: Settings; readonly path: Path }
  | {
      readonly type: "serve";
      readonly settings: Settings;
      readonly dnsServer: string | undefined;
      readonly isPrivate: boolean;
    };

export const replyFd = 3;

export interface Reply {
  readonly value?: unknown;
  readonly error?: string;
}

export type ToPlugin =
  | { readonly type: "check" | "abort"; readonly id: number; readonly operation?: Operation | FaultCall | undefined }
  | { readonly type: "ping" | "close" }
  | ({ readonly type: "reply"; readonly call: number } & Reply);

export type FromPlugin =
  | { readonly type: "ready" | "pong" }
  | { readonly type: "result"; readonly id: number; readonly result: object }
  /** @property id the check that threw; absent for an error outside of any */
  | { readonly type: "error"; readonly id?: number; readonly error: string }
  | {
      readonly type: "call";
      readonly id: number;
      readonly call: number;
      readonly service: string;
      readonly argument: unknown;
      readonly options: object | undefined;
    };
