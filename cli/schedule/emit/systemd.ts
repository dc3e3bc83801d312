import { shellWords } from "../../terminal/arguments.ts";
import { cronFields, type CronFields } from "./cron.ts";
import {
  scheduleArguments,
  timerGroups,
  zoneName,
  type EmitInput,
  type EmittedFile,
  type TimerGroup,
} from "./schedule.ts";

const weekdayNames = ["Sun", "Mon", "Tue", "Wed", "Thu", "Fri", "Sat"];

/** Each timer starts the service, which runs what is due and exits. */
export function emitSystemd(input: EmitInput): EmittedFile[] {
  const { name, title, files, gamedayFile, environment, version } = input;
  const unit = `firedrill-${name}`;
  const config = `/etc/firedrill/${name}`;
  const env = `${config}/environment.yaml`;
  const service = (description: string, args: readonly string[]): string => `[Unit]
Description=firedrill: ${description}
Wants=network-online.target
After=network-online.target time-sync.target

[Service]
Type=oneshot
ExecStart=/usr/bin/env firedrill ${shellWords(args)}
# Variables that the environment file refers to, such as \${env:ETCD_PASSWORD}.
EnvironmentFile=-${config}/secrets.env
User=firedrill
StateDirectory=${unit}
StateDirectoryMode=0700
# When stopped, it undoes its faults, which can take a while.
TimeoutStartSec=infinity
TimeoutStopSec=30min
# Only firedrill itself is signalled, and it stops its drill; its watchdog outlives it and undoes anything left over.
KillMode=process
OOMPolicy=continue
NoNewPrivileges=yes
ProtectSystem=strict
ProtectHome=yes
PrivateTmp=no
`;
  const privacy = input.hasPrivateValues && { isPrivate: true };
  return [
    {
      path: `${unit}.service`,
      text: `# Pin firedrill ${version} on this machine: npm install --global git+https://<repository>#<commit>
# Runs the slots of the schedule "${oneLine(title)}" that are due, then exits. Its timers start it; to start it by hand:
#   systemctl start ${unit}.service
${service(oneLine(title), scheduleArguments(input, { gameday: `${config}/${gamedayFile}`, environment: env, data: `/var/lib/${unit}` }))}`,
    },
    ...timerGroups(input.recurring).map((group) => timer(unit, group)),
    // The dot keeps these apart from the timer of a slot that is called sweep.
    {
      path: `${unit}.sweep.service`,
      text: service("undo overdue faults, such as those that a reboot has left", [
        "recover",
        "--sweep",
        "--expired",
        "--yes",
        "--env",
        env,
        "--out",
        `/var/lib/${unit}/runs`,
      ]),
    },
    {
      path: `${unit}.sweep.timer`,
      text: `[Unit]
Description=firedrill: look for overdue faults every ten minutes

[Timer]
OnCalendar=*:3/10

[Install]
WantedBy=timers.target
`,
    },
    ...files.map((file) => ({ ...file, path: `config/${file.path}`, ...privacy })),
    { path: "config/environment.yaml", text: environment, ...privacy },
    {
      path: "install.sh",
      text: `#!/bin/sh
# Installs the schedule's units and files, and starts its timers. Run as root, in this folder.
set -eu
getent passwd firedrill >/dev/null || useradd --system --home-dir /var/lib/${unit} --shell /usr/sbin/nologin firedrill
install -d -m 0755 ${config}
cp -R config/. ${config}/${input.hasPrivateValues ? `\nchgrp -R firedrill ${config}\nchmod -R g+rX,o-rwx ${config}` : ""}
install -m 0644 ${unit}*.service ${unit}*.timer /etc/systemd/system/
systemctl daemon-reload
systemctl enable --now ${timerGroups(input.recurring)
        .map((group) => `${unit}-${group.name}.timer`)
        .join(" ")} ${unit}.sweep.timer
`,
    },
  ];
}

function timer(unit: string, { name, cron, timeZone, of }: TimerGroup): EmittedFile {
  const calendar = onCalendar(cronFields(cron), zoneName(timeZone));
  return {
    path: `${unit}-${name}.timer`,
    text: `# ${of.map((slot) => slot.name).join(", ")}: "${cron}" in ${timeZone}
[Unit]
Description=firedrill: when ${of.map((slot) => slot.name).join(", ")} of ${unit} is due

[Timer]
OnCalendar=${calendar}
# On the minute: firedrill adds its own jitter, which depends on the slot.
AccuracySec=1s
# Slots that were due while this machine was off are not caught up at boot: firedrill reports them as missed the next
# time it starts, and runs those that are not too late.
Persistent=false
Unit=${unit}.service

[Install]
WantedBy=timers.target
`,
  };
}

/** The same times in systemd's syntax. */
export function onCalendar({ minutes, hours, days, months, weekdays }: CronFields, timeZone: string): string {
  const list = (values: readonly number[] | undefined): string =>
    values === undefined ? "*" : values.map((value) => String(value).padStart(2, "0")).join(",");
  const every = (values: readonly number[], count: number): string => (values.length === count ? "*" : list(values));
  const time = `${every(hours, 24)}:${every(minutes, 60)}:00 ${timeZone}`;
  const onWeekdays = weekdays === undefined ? "" : `${weekdays.map((day) => weekdayNames[day]).join(",")} `;
  return `${onWeekdays}*-${list(months)}-${list(days)} ${time}`;
}

function oneLine(text: string): string {
  return text.replaceAll(/\s+/g, " ").trim();
}
