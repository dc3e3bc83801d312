import type { Inventory } from "../core/index.ts";
import type { World, WrittenCredential } from "../platform/index.ts";
import type { Span } from "./calendar.ts";

/** Reasons to refuse, and warnings. */
interface Ends {
  readonly shortcomings: string[];
  readonly warnings: string[];
}

/**
 * Whether all credentials outlast the drill: once they expire, its faults can't be undone. Credentials for platforms
 * that the drill doesn't use are ignored.
 */
export async function endOfCredentials(
  world: World,
  span: Span,
  seen: Pick<Inventory, "kubernetes" | "etcd">,
): Promise<Ends> {
  const all = await Promise.all([endOfSession(world, span), endOfWritten(world, span, seen)]);
  return {
    shortcomings: all.flatMap(({ shortcomings }) => shortcomings),
    warnings: all.flatMap(({ warnings }) => warnings),
  };
}

export async function endOfSession(world: World, { wallMs, takesMs }: Span): Promise<Ends> {
  const { aws } = world.environment;
  const endsMs = aws && (await (await world.sts()).endsBefore(wallMs + takesMs));
  if (endsMs === undefined) return { shortcomings: [], warnings: [] };
  const whose = aws?.profile === undefined ? "" : ` of profile ${aws.profile}`;
  const until = `this may take until ${timeOf(wallMs + takesMs)}`;
  if (endsMs !== "unknown")
    return {
      shortcomings: [
        `the AWS credentials${whose} expire at ${timeOf(endsMs)}, and ${until}: log in again, or shorten recovery.timeout`,
      ],
      warnings: [],
    };
  const warning = `the AWS credentials${whose} are a session with no known expiry, and ${until}: if it expires earlier, what is broken stays broken; for credentials in variables, set AWS_CREDENTIAL_EXPIRATION`;
  return { shortcomings: [], warnings: [warning] };
}

/** Tokens and certificates that state their own expiry. */
async function endOfWritten(
  { environment: { kubernetes, etcd }, written: credentials }: World,
  { wallMs, takesMs }: Span,
  seen: Pick<Inventory, "kubernetes" | "etcd">,
): Promise<Ends> {
  const written = await Promise.all([
    kubernetes && seen.kubernetes ? credentials.kubernetes() : undefined,
    etcd && seen.etcd ? credentials.etcd() : undefined,
  ]);
  const ending = written.filter((one) => one !== undefined && one.endsMs < wallMs + takesMs) as WrittenCredential[];
  const told = ending.map(({ says, endsMs, renewedByMs = 0 }) => ({
    says: `${says} expires at ${timeOf(endsMs)}, and this may take until ${timeOf(wallMs + takesMs)}`,
    mayBeRenewed: wallMs < renewedByMs,
  }));
  return {
    shortcomings: told.flatMap(({ says, mayBeRenewed }) =>
      mayBeRenewed ? [] : [`${says}: renew it, or shorten recovery.timeout`],
    ),
    warnings: told.flatMap(({ says, mayBeRenewed }) =>
      mayBeRenewed ? [`${says}: unless the file is renewed by then, what is broken stays broken`] : [],
    ),
  };
}

function timeOf(atMs: number): string {
  return `${new Date(atMs).toISOString().slice(0, 16).replace("T", " ")} UTC`;
}
