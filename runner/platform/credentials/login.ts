import { exitCodes, ExpectedError } from "../../core/index.ts";

/** With names in lower case. */
export type LoginHeaders = Readonly<Record<string, string>>;

/** Everything in a drill that decides where its requests end up. A `RequestSpec` is one. */
export interface Destination {
  /** For other protocols: `https://host:port` with TLS, `http://host:port` without. */
  readonly url: string;
  readonly method?: string | undefined;
  readonly headers?: Readonly<Record<string, string>> | undefined;
  readonly body?: string | undefined;
  readonly serverName?: string | undefined;
  /** `node-local`: through proxies whose addresses may not be known yet. */
  readonly via?: string | undefined;
  readonly proxy?: string | undefined;
}

export interface SignableRequest {
  readonly method: string;
  /** With the query, as it is sent. */
  readonly path: string;
  /** The drill's own. */
  readonly headers?: Readonly<Record<string, string>> | undefined;
  readonly body?: string | Uint8Array | undefined;
}

/** How one stream of requests logs in. For a host without credentials, it has no headers. */
export interface Login {
  /** Where it is configured; undefined if there are no credentials. */
  readonly setting?: string;
  /** No text of its responses may reach a record: pass each through `quoteFor(login)`. */
  readonly isPrivate: boolean;
  /** Call it for each request, and send none that it gives a reason for. That leaves out the path: a response may have chosen it. */
  whyNotAllowed(request: SignableRequest): string | undefined;
  /** Options for `tls.connect`, in PEM. Includes `traffic.ca`, and the destination's `serverName`. */
  readonly tls: { readonly ca?: string; readonly cert?: string; readonly key?: string; readonly servername?: string };
  /**
   * Waits for the first token.
   *
   * @throws LoginFailed
   */
  ready(): Promise<void>;
  /**
   * Call it for each request. They replace the drill's headers of the same names, and are the same object until renewal.
   *
   * @returns undefined while there is no valid login: send nothing, and count the request as unknown
   */
  headers(): LoginHeaders | undefined;
  /** Only for SigV4: more headers, for this one request. Call it right after `headers()` gave some. */
  readonly sign?: (request: SignableRequest) => Promise<LoginHeaders>;
  /**
   * Call it for each response, with 200 for any status that the drill expects. A 401 gets the token renewed.
   *
   * @param sent what `headers()` gave for that request
   * @returns false if the response says nothing about the service, as its token had run out: count it as unknown
   */
  answered(status: number, sent: LoginHeaders): boolean;
  /** A response's body or header without echoed secrets. A drill's checks get only this, or they could spell them out. */
  redact(text: string): string;
}

/** A login that kept a stream from measuring. */
export interface LoginProblem {
  readonly origin: string;
  /** The key to check, such as `credentials["api.example.com"].oauth2`. */
  readonly setting: string;
  readonly why: string;
  /** How long ago it last affected a request. */
  readonly agoMs: number;
}

/** What logging in gave. */
export interface Grant {
  readonly headers: LoginHeaders;
  readonly aws?: { readonly accessKeyId: string; readonly secretAccessKey: string; readonly sessionToken?: string };
  readonly secrets: readonly string[];
  /** How long it is valid from when it was asked for, if that is known. */
  readonly lastsMs?: number | undefined;
  /** For this long before the end of `lastsMs`, it may have expired already. */
  readonly doubtfulMs?: number | undefined;
  /** Its issuer says so, and not only the environment file. */
  readonly isStated?: boolean;
}

/** For observers, by origin: the current grant, or why there is none. */
export type RelayedGrants = Readonly<Record<string, Grant | string>>;

export interface Credentials {
  /**
   * Starts to log in, and keeps the login fresh. Use one for each stream of requests.
   *
   * @throws ExpectedError if the request could take the host's credentials elsewhere, or its certificates are unusable
   */
  for(destination: Destination): Login;
  /** For a server with a section of its own. That section's token is never sent with the requests of drills. */
  forSection(url: string, own: { readonly setting: string; readonly token: string | undefined }): Login;
  problems(): LoginProblem[];
  /** For observers, which never log in themselves. */
  grants(origins: readonly string[]): RelayedGrants;
  /** In an observer: takes those of firedrill. */
  receive(grants: RelayedGrants): void;
  /** The origins that are rejecting their credentials. */
  rejecting(): string[];
  settingOf(origin: string): string | undefined;
  renew(origin: string): void;
  close(): void;
}

/** firedrill's problem, and not the service's. */
export class LoginFailed extends ExpectedError {
  constructor({ origin, setting, why }: Omit<LoginProblem, "agoMs">) {
    super(`can't log in to ${origin}: ${why}; check ${setting} in the environment file`, exitCodes.inconclusive);
  }
}
