import { z } from "zod";
import { formatDuration } from "../../../../scenarios/duration.ts";
import { positiveDuration } from "../../../../scenarios/values.ts";
import { changesMachines } from "../changes/change.ts";
import { identityLibrary } from "../selection/processes.ts";

const skewSchema = z.object({ ahead: z.number().exactOptional(), behind: z.number().exactOptional() });
type Skew = z.output<typeof skewSchema>;

const usualMs = 5 * 60_000;

const skewMs = ({ ahead = usualMs, behind }: Skew): number => (behind === undefined ? ahead : -behind);

/**
 * Times are in hundredths of a second, as in /proc/uptime. Uptime is unaffected by clock changes, so the clock is
 * measured as its offset from uptime. `offset` stores that in `is`, and `set_clock` sets it. Both retry with a wider
 * tolerance if they were delayed midway.
 *
 * The `date` of busybox only has whole seconds, so they wait for the next one.
 */
const clockLibrary = `
up() { read -r up rest < /proc/uptime; up=\${up%.*}\${up#*.}; }
look() { up; from=$up; now=$(date "$1"); up; }
offset() {
  for most in 2 8 30; do
    look +%s%N
    case $now in
      *[!0-9]*)
        look +%s
        second=$now
        while [ "$now" = "$second" ]; do look +%s; done
        now=\${now}00 ;;
      *) now=\${now%???????} ;;
    esac
    is=$((now - (from + up) / 2))
    [ $((up - from)) -gt "$most" ] || return 0
  done
}
set_clock() {
  for enough in 5 20 100 300; do
    up
    to=$((up + $1))
    if ! date -s "@$((to / 100)).$(printf %02d $((to % 100)))" > /dev/null 2>&1; then
      left=$(((100 - to % 100) % 100))
      sleep "0.$(printf %02d "$left")" 2>/dev/null || :
      date -s "@$(((to + left) / 100))" > /dev/null || return
    fi
    offset
    off=$((is - $1))
    [ "\${off#-}" -gt "$enough" ] || return 0
  done
  echo "the clock could not be set: it is $((off / 100)) s off"
  return 1
}`;

/** Time daemons, with their names truncated as the kernel does. */
const keepers = "systemd-timesyn | chronyd | ntpd | openntpd | ptp4l | phc2sys";

export default changesMachines({
  name: "clock-skew",
  summary: "sets the clock of machines forward or back",
  description:
    "The time daemons systemd-timesyncd, chronyd, ntpd, openntpd, ptp4l and phc2sys are stopped during the fault. Scheduled work, such as cron jobs, may run when the clock passes its time.",
  undoneBy: "setting the clock back to the correct time",
  example: { behind: "10m", for: "1m", select: { role: "etcd", pick: 1 } },
  schema: z.strictObject({
    ahead: positiveDuration.optional().describe("How far to set it forward; defaults to `5m`"),
    behind: positiveDuration.optional().describe("How far to set it back, instead of `ahead`"),
  }),
  sparesZone: true,
  wording: { clause: "{targets} had {its clock|their clocks} skewed" },
  settings: skewSchema,

  scripts: (skew) => ({
    // This is the id of the kernel's initial PID namespace; any other id means a container.
    check: `
[ "$(readlink /proc/self/ns/pid)" = 'pid:[4026531836]' ] || echo 'refused: it is a container and shares the clock of its host: select the host'
caps=$(sed -n 's/^CapEff:[^0-9a-f]*//p' /proc/self/status)
[ $((0x$caps >> 25 & 1)) = 1 ] || echo 'refused: not allowed to set the clock: log in as root, or as a user with passwordless sudo'`,

    begin: `${identityLibrary}${clockLibrary}
keepers() {
  for comm in /proc/[0-9]*/comm; do
    read -r name 2>/dev/null < "$comm" || continue
    case $name in ${keepers}) pid=\${comm#/proc/}; echo "\${pid%/comm}" ;; esac
  done
}
for pid in $(keepers); do
  unit=$(unit_of "$pid")
  if [ -n "$unit" ] && [ "$(systemctl show --property=MainPID --value "$unit")" = "$pid" ]; then
    echo "$unit" >> units
    systemctl stop "$unit"
  fi
done
# Daemons that systemd did not start.
for pid in $(keepers); do
  echo "$pid $(started "$pid")" >> frozen
  kill -STOP "$pid"
done
offset
echo "$is" > clock
set_clock "$((is + ${Math.round(skewMs(skew) / 10)}))"`,

    restore: `${identityLibrary}${clockLibrary}
if [ -e clock ]; then set_clock "$(cat clock)" || exit 1; fi
if [ -e frozen ]; then while read -r pid since; do is_same "$pid" "$since" && kill -CONT "$pid"; done < frozen; fi
if [ -e units ]; then systemctl start $(cat units) || exit 1; fi
echo 'the clock is correct again'`,

    seen: `${clockLibrary}
off=0
if [ -e "$d/clock" ]; then offset; off=$((is - $(cat "$d/clock"))); fi
if [ "\${off#-}" -gt ${Math.round(Math.abs(skewMs(skew)) / 20)} ]; then echo "took the clock is $((off / 100)) s off"; else echo 'not the clock is unchanged'; fi`,
  }),

  how: offsetInWords,
  describe: (skew, names) =>
    `set the clock of ${names} ${offsetInWords(skew)} (undone by resetting it from the uptime, which the machine does itself if necessary)`,

  objections({ ahead, behind }) {
    if (ahead !== undefined && behind !== undefined) return ["give ahead or behind, not both"];
    return (ahead ?? behind ?? usualMs) < 1_000
      ? ["the clock must be off by at least 1s, the precision with which it is checked"]
      : [];
  },
});

function offsetInWords(skew: Skew): string {
  return `${formatDuration(Math.abs(skewMs(skew)))} ${skewMs(skew) < 0 ? "behind" : "ahead"}`;
}
