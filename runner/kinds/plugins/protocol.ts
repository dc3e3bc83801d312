/** What firedrill and a plugin's process send each other, as JSON. */
import type { JsonSchema } from "../../../scenarios/json-schema.ts";
import type { Path } from "../../../scenarios/yaml-tree.ts";
import type { ProbePlugin } from "../plugin.ts";
import type { Operation, OperationResult, Services, Settings } from "./session.ts";

export interface PluginFile {
  readonly file: string;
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
  | { readonly type: "check" | "abort"; readonly id: number; readonly operation?: Operation | undefined }
  | { readonly type: "ping" | "close" }
  | ({ readonly type: "reply"; readonly call: number } & Reply);

export type FromPlugin =
  | { readonly type: "ready" | "pong" }
  | { readonly type: "result"; readonly id: number; readonly result: OperationResult }
  /** @property id the check that threw; absent for an error outside of any */
  | { readonly type: "error"; readonly id?: number; readonly error: string }
  | {
      readonly type: "call";
      readonly id: number;
      readonly call: number;
      readonly service: keyof Services;
      readonly argument: string;
      readonly options: object | undefined;
    };
