import { createHash, createHmac, pbkdf2Sync, randomBytes, timingSafeEqual } from "node:crypto";

export interface KafkaLogin {
  readonly mechanism: "PLAIN" | "SCRAM-SHA-256" | "SCRAM-SHA-512" | "OAUTHBEARER";
  readonly username?: string;
  readonly password?: string;
  readonly accepts?: (token: string) => boolean;
}

export const saslHandshake = 17;
export const saslAuthenticate = 36;
const unsupportedMechanism = 33;
const authenticationFailed = 58;
const iterations = 4096;

/** The reply to a client's message, or a refusal. */
type Turn = { readonly says: string; readonly isOver: boolean } | "refused";

/** A broker's SASL authentication (RFC 4616, 5802 and 7628). Nothing else is answered until it succeeds. */
export class SaslDoor {
  isOpen = false;
  readonly #login: KafkaLogin;
  #isAgreed = false;
  #turn: (said: string) => Turn;

  constructor(login: KafkaLogin) {
    this.#login = login;
    this.#turn = { PLAIN: plain, OAUTHBEARER: bearer, "SCRAM-SHA-256": scram, "SCRAM-SHA-512": scram }[login.mechanism](
      login,
    );
  }

  /** Undefined closes the connection. */
  answer(request: Buffer): Buffer | undefined {
    const [key, version] = [request.readInt16BE(0), request.readInt16BE(2)];
    const body = request.subarray(10 + Math.max(0, request.readInt16BE(8)));
    const correlation = request.subarray(4, 8);
    if (key === saslHandshake) {
      this.#isAgreed = body.toString("utf8", 2) === this.#login.mechanism;
      return Buffer.concat([
        correlation,
        int16(this.#isAgreed ? 0 : unsupportedMechanism),
        int32(1),
        text(this.#login.mechanism),
      ]);
    }
    if (key !== saslAuthenticate || !this.#isAgreed) return undefined;
    const turn = this.#turn(body.toString("utf8", 4));
    const lifetime = Buffer.alloc(version > 0 ? 8 : 0);
    if (turn === "refused")
      return Buffer.concat([
        correlation,
        int16(authenticationFailed),
        text("Authentication failed: invalid credentials"),
        int32(0),
        lifetime,
      ]);
    this.isOpen = turn.isOver;
    const says = Buffer.from(turn.says);
    return Buffer.concat([correlation, int16(0), int16(-1), int32(says.length), says, lifetime]);
  }
}

function plain({ username, password }: KafkaLogin): (said: string) => Turn {
  return (said) => (said === `\0${username}\0${password}` ? { says: "", isOver: true } : "refused");
}

function bearer({ accepts }: KafkaLogin): (said: string) => Turn {
  return (said) => {
    const [start, credentials = ""] = said.split("\x01");
    const [scheme, token = ""] = credentials.split(" ");
    return start === "n,," && scheme === "auth=Bearer" && accepts!(token) ? { says: "", isOver: true } : "refused";
  };
}

function scram({ mechanism, username, password }: KafkaLogin): (said: string) => Turn {
  const algorithm = mechanism === "SCRAM-SHA-256" ? "sha256" : "sha512";
  const hmac = (key: Buffer, said: string): Buffer => createHmac(algorithm, key).update(said).digest();
  const salt = randomBytes(16);
  let first: { readonly client: string; readonly server: string; readonly nonce: string } | undefined;
  return (said) => {
    if (!first) {
      const [, client, name, nonce] = /^n,,(n=([^,]+),r=([^,]+))$/.exec(said) ?? [];
      if (client === undefined || name !== username) return "refused";
      const ours = randomBytes(12).toString("hex");
      first = { client, nonce: ours, server: `r=${nonce}${ours},s=${salt.toString("base64")},i=${iterations}` };
      return { says: first.server, isOver: false };
    }
    const [, last, nonce, proof] = /^(c=biws,r=([^,]+)),p=(.+)$/.exec(said) ?? [];
    // Kafka's brokers only check their own part of the nonce.
    if (last === undefined || !nonce!.endsWith(first.nonce)) return "refused";
    const salted = pbkdf2Sync(password!, salt, iterations, algorithm === "sha256" ? 32 : 64, algorithm);
    const key = hmac(salted, "Client Key");
    const all = `${first.client},${first.server},${last}`;
    const signature = hmac(createHash(algorithm).update(key).digest(), all);
    const expected = Buffer.from(key.map((byte, index) => byte ^ signature[index]!));
    const given = Buffer.from(proof!, "base64");
    if (given.length !== expected.length || !timingSafeEqual(given, expected)) return "refused";
    return { says: `v=${hmac(hmac(salted, "Server Key"), all).toString("base64")}`, isOver: true };
  };
}

function int16(value: number): Buffer {
  const bytes = Buffer.alloc(2);
  bytes.writeInt16BE(value);
  return bytes;
}

export function int32(value: number): Buffer {
  const bytes = Buffer.alloc(4);
  bytes.writeInt32BE(value);
  return bytes;
}

function text(value: string): Buffer {
  return Buffer.concat([int16(Buffer.byteLength(value)), Buffer.from(value)]);
}
