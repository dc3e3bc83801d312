import { region, zones } from "../names.ts";
import { bank } from "../kubernetes/names.ts";

/** The way in for customers: a load balancer in all zones, in front of the gateway's pods. */
export const edge = {
  /** What customers know it by. Its own DNS name has a number in it that nobody chooses. */
  host: `api.bank.${region}.i.lab.example.com`,
  balancer: {
    name: "edge",
    zones: zones.map(({ name }) => name),
    port: 80,
    targetPort: bank.port,
    healthPath: "/healthz",
    drainSeconds: 5,
    webAcl: "edge",
  },
} as const;
