import { z } from "zod";
import { quoted } from "../../../../scenarios/shell.ts";
import { changesMachines } from "../changes/change.ts";
import { findsProcesses } from "../selection/processes.ts";
import { dependents, unitLibrary } from "../selection/units.ts";

/** Finds the units, those that would restart them, and those that are stopped with them but not started with them. */
const findsUnits = `
if ! [ -d /run/systemd/system ]; then
  echo 'refused: systemd is not running there; use process-pause or process-kill'
  exit
fi
[ "$(id -u)" = 0 ] || echo 'refused: only root may stop units: log in as root, or as a user with passwordless sudo'
${unitLibrary(`TriggeredBy,${dependents}`)}
for pid in $(pids); do
  own=$(unit_of "$pid")
  [ -e "/proc/$pid" ] || continue
  [ -z "$own" ] || add_units "$own"
  case " $units " in *" \${own:-none} "*) ;; *) echo "refused: $(cat "/proc/$pid/comm") ($pid) is not part of a systemd service; use process-pause or process-kill" ;; esac
done
print_collateral
[ -z "$units" ] || printf 'fact: units %s\\n' "$units"`;

/**
 * A start may take minutes, as with a database's state transfer. The undo only waits for five seconds, to report one
 * that fails at once. The rest is recovery: the target is not back until all its units are active.
 */
const startsUnits = `now() { IFS=. read -r now rest < /proc/uptime; }
is_starting() { systemctl list-jobs --no-legend "$@" | grep -Eq ' start +(running|waiting)'; }
start_units() {
  systemctl start --no-block "$@" || return
  now; deadline=$((now + 5))
  while is_starting "$@" && now && [ "$now" -lt "$deadline" ]; do nap; done
}
is_up() {
  for unit; do
    is_starting "$unit" || systemctl is-active --quiet "$unit" || return
  done
}`;

export default changesMachines({
  name: "service-stop",
  summary: "gracefully stops systemd services on machines",
  description: "Sockets and timers that would restart them are stopped too, as are the units that require them.",
  notes: [
    "If an etcd member runs in one of the stopped units, the guard counts it towards the limits and the quorum. It doesn't count a member in a container, even if the container stops together with the unit, as with `docker run` in `ExecStart`.",
  ],
  undoneBy: "starting them again",
  example: { for: "30s", select: { leader: true } },
  schema: z.strictObject({}),
  sparesZone: true,
  wording: { participle: "stopped" },
  settings: z.object({}),
  hits: "processes",
  silences: () => true,

  scripts(_settings, { process, facts }) {
    const all = (facts["units"] ?? "").split(" ");
    // A socket can't be started while its service is running, so sockets go first.
    const isService = (unit: string): boolean => unit.endsWith(".service");
    const triggers = all
      .filter((unit) => !isService(unit))
      .map(quoted)
      .join(" ");
    const services = all.filter(isService).map(quoted).join(" ");
    const units = `${triggers} ${services}`.trim();
    return {
      check: `${findsProcesses(process!)}\n${findsUnits}`,
      // Stopping may take a while; `seen` checks for it.
      begin: `systemctl stop --no-block ${units}`,
      // If someone has started the service in the meantime, its socket would stay closed.
      restore: `${startsUnits}
${triggers && `{ start_units ${triggers} && is_up ${triggers}; } || { systemctl stop ${services}; start_units ${triggers}; }`}
start_units ${services}
is_up ${units} || { echo "$unit is $(systemctl is-active "$unit"): see journalctl -u $unit"; exit 1; }
if is_starting ${units}; then echo ${units} is starting; else echo ${units} is running again; fi`,
      seen: `${startsUnits}
if is_starting ${units}; then echo not ${services} is starting; exit; fi
for unit in ${units}; do
  state=$(systemctl is-active "$unit")
  case $state in
    inactive | failed) ;;
    deactivating) echo "not $unit was still shutting down, so the fault has to last longer"; exit ;;
    *) echo "not $unit is $state"; exit ;;
  esac
done
echo took ${services} is stopped`,
    };
  },

  describe: (_settings, names) =>
    `stop the systemd service of ${names} (systemctl stop; undone by starting it again, which the machine does itself if necessary)`,
});
