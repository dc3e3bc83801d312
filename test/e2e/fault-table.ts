import { smallDisk, type ShopAnswer } from "./shops.ts";

/** A shop's latest answer, or why there was none. */
type Heard = ShopAnswer | string | undefined;

/** A fault that works on a machine without systemd, and how to observe it. */
export interface Row {
  readonly kind: string;
  /** The keys that its kind adds. */
  readonly spec: object;
  /** Of the shop that shows the effect. */
  readonly port: number;
  /** @param before its answer before the fault */
  isHit(now: Heard, before: ShopAnswer): boolean;
}

const answered = (heard: Heard): Partial<ShopAnswer> => (typeof heard === "object" ? heard : {});
const isSilent = (heard: Heard): boolean => typeof heard === "string";

const peers = { names: ["there"] };

export const rows: readonly Row[] = [
  {
    kind: "process-kill",
    port: 7001,
    spec: { process: { port: 7001 } },
    isHit: (now, { pid }) => (answered(now).pid ?? pid) !== pid,
  },
  { kind: "process-pause", port: 7002, spec: { process: { port: 7002 } }, isHit: isSilent },
  {
    kind: "disk-slow",
    port: 7003,
    spec: { process: { port: 7003 }, delay: "700ms" },
    isHit: (now) => Number(answered(now).fsync) >= 700,
  },
  { kind: "disk-fail", port: 7004, spec: { process: { port: 7004 } }, isHit: (now) => answered(now).fsync === "EIO" },
  { kind: "network-cut", port: 7005, spec: { peers, ports: [7005] }, isHit: isSilent },
  { kind: "network-slow", port: 7006, spec: { peers, ports: [7006], loss: "100%" }, isHit: isSilent },
  { kind: "dns-failure", port: 7007, spec: {}, isHit: (now) => answered(now).name === "ETIMEOUT" },
  { kind: "disk-fill", port: 7007, spec: { path: smallDisk }, isHit: (now) => answered(now).write === "ENOSPC" },
  {
    kind: "memory-pressure",
    port: 7007,
    spec: { take: "2%" },
    isHit: (now, before) => (answered(now).othersKib ?? 0) > before.othersKib + 100_000,
  },
  { kind: "cpu-pressure", port: 7007, spec: { take: "10%" }, isHit: (now) => (answered(now).othersBusy ?? 0) > 0 },
];

/** A fault that needs a machine with its own kernel and systemd. */
interface OnOwnKernel {
  readonly kind: string;
  readonly spec: object;
  /** A script that succeeds while the fault is in force. */
  readonly isHit: string;
}

/** Measured against a clock that can't be set. */
const aheadSeconds = `$(perl -MTime::HiRes=clock_gettime -e 'printf "%d", clock_gettime(0) - clock_gettime(1)')`;

export const clockBefore = `echo ${aheadSeconds} > /run/clock-before`;

export const onOwnKernel: readonly OnOwnKernel[] = [
  { kind: "service-stop", spec: { process: { unit: "shop.service" } }, isHit: "! systemctl is-active --quiet shop" },
  { kind: "clock-skew", spec: { behind: "10m" }, isHit: `[ $(($(cat /run/clock-before) - ${aheadSeconds})) -gt 500 ]` },
];

/** The target of the first fault. */
export const ownUnits: Readonly<Record<string, string>> = {
  "shop.service": "[Unit]\nDefaultDependencies=no\n[Service]\nExecStart=/bin/sleep 100000\n",
};
