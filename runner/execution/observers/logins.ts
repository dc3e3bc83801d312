import { hasLogin, type Environment, type HostCredentials } from "../../environment/index.ts";
import { seal, type Credentials } from "../../platform/index.ts";
import type { LoginNotes } from "../login-notes.ts";
import type { Call, Handover } from "./protocol.ts";

// Only firedrill logs in. Observers get what their requests carry, and never a client secret or a command.

type UsedHosts = readonly [origin: string, settings: HostCredentials][];

export interface LoginRelay {
  grants(): Call["grants"];
  heard(handover: Handover): void;
}

export function loginRelay(used: UsedHosts, key: string, credentials: Credentials, notes: LoginNotes): LoginRelay {
  const origins = used.map(([origin]) => origin);
  return {
    grants: () => (origins.length === 0 ? undefined : seal(credentials.grants(origins), key)),
    heard({ boot, logins: { problems, rejecting } = { problems: [], rejecting: [] } }) {
      for (const origin of rejecting) credentials.renew(origin);
      notes.report(
        boot,
        problems.map((one) => ({ ...one, setting: credentials.settingOf(one.origin) ?? one.setting })),
      );
    },
  };
}

/** @param along puts a file among the observer's, and returns its name there */
export async function credentialsForObservers(
  used: UsedHosts,
  along: (name: string, path: string | undefined) => Promise<string | undefined>,
): Promise<Environment["credentials"]> {
  const hosts: Record<string, HostCredentials> = {};
  for (const [index, [origin, settings]] of used.entries()) {
    const { proxies, hostHeaders, sigv4, allow, quoteResponses } = settings;
    const tls = { ...settings.tls };
    for (const key of ["ca", "cert", "key"] as const) tls[key] = await along(`host-${index}-${key}.pem`, tls[key]);
    // The headers come with each call.
    const headers = hasLogin(settings) ? {} : undefined;
    hosts[origin] = {
      headers,
      tls,
      proxies,
      allow,
      hostHeaders,
      quoteResponses,
      sigv4: sigv4 && { service: sigv4.service, region: sigv4.region },
    };
  }
  return hosts;
}
