/** Whether a bearer token is accepted. */
export type KafkaLogin = (token: string) => boolean;

export const saslHandshake = 17;
export const saslAuthenticate = 36;
const unsupportedMechanism = 33;
const authenticationFailed = 58;
const mechanism = "OAUTHBEARER";

/** SASL with a token (RFC 7628), as MSK has it. Nothing else is answered until it succeeds. */
export class SaslDoor {
  isOpen = false;
  readonly #login: KafkaLogin;
  #isAgreed = false;

  constructor(login: KafkaLogin) {
    this.#login = login;
  }

  /** Undefined closes the connection. */
  answer(request: Buffer): Buffer | undefined {
    const [key, version] = [request.readInt16BE(0), request.readInt16BE(2)];
    const body = request.subarray(10 + Math.max(0, request.readInt16BE(8)));
    const correlation = request.subarray(4, 8);
    if (key === saslHandshake) {
      this.#isAgreed = body.toString("utf8", 2) === mechanism;
      return Buffer.concat([correlation, int16(this.#isAgreed ? 0 : unsupportedMechanism), int32(1), text(mechanism)]);
    }
    if (key !== saslAuthenticate || !this.#isAgreed) return undefined;
    const [start, credentials = ""] = body.toString("utf8", 4).split("\x01");
    const [scheme, token = ""] = credentials.split(" ");
    this.isOpen = start === "n,," && scheme === "auth=Bearer" && this.#login(token);
    const lifetime = Buffer.alloc(version > 0 ? 8 : 0);
    if (!this.isOpen)
      return Buffer.concat([
        correlation,
        int16(authenticationFailed),
        text("Authentication failed: invalid credentials"),
        int32(0),
        lifetime,
      ]);
    return Buffer.concat([correlation, int16(0), int16(-1), int32(0), lifetime]);
  }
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
