/**
 * systemd gives up on a service that crashes a few times in a row, so it stays down long after the cause is gone. Every
 * change on a machine therefore notes which services are running, and only counts as restored once they run again.
 * These scripts run in the change's folder.
 */

/**
 * Prints a line for each service and socket: name, state, how often it was restarted, and who would start it again, if
 * anybody.
 */
const listsUnits = `units() {
  systemctl show --property=Id,ActiveState,SubState,NRestarts,Restart,TriggeredBy,Transient '*.socket' '*.service' | awk -F = '
    function tell() {
      by = is["Restart"] != "no" ? "systemd" : is["TriggeredBy"] != "" ? "trigger" : "nobody"
      if (is["Id"] != "" && is["Transient"] != "yes") print is["Id"], (is["SubState"] == "exited" ? "done" : is["ActiveState"]), is["NRestarts"] + 0, by
      split("", is)
    }
    NF == 0 { tell(); next }
    { is[$1] = $2 }
    END { tell() }'
}`;

/** Before a change is made. `aimedAt` are the services whose processes it hits, as shell words. */
export const notesServices = (aimedAt: string): string => `if [ -d /run/systemd/system ]; then
  ${listsUnits}
  units | awk -v aimed=" $(echo ${aimedAt}) " '$2 == "active" { print $1, $3, (index(aimed, " " $1 " ") ? "aimed" : "beside") }' > services
fi`;

/** The prefix of a line that reports a restarted unit. */
export const startedAgain = "started again:";

/**
 * After a change is restored: starts, once, the units that failed in the meantime and those that went down with them,
 * and fails if any stays down. We only start what the fault was aimed at and what is set to restart. A unit that
 * somebody stopped hasn't failed, and stays stopped. The list of started units is written next to the folder, so that
 * it outlasts it.
 */
export const revivesServices = `${listsUnits}
: > restored
[ -s services ] || exit 0
# Under another fault they would fail again: the last fault on this machine takes care of them.
for other in "$home"/*/services; do
  if [ -e "$other" ] && [ ! -e "\${other%/*}/restored" ] && cat services >> "$other" && [ -e "$other" ] && [ ! -e "\${other%/*}/restored" ]; then exit 0; fi
done
changed() {
  units | awk 'NR == FNR { restarts[$1] = $2; if ($3 == "aimed") aimed[$1]; next }
    $1 in restarts && ($2 == "failed" || $2 == "activating" || $3 != restarts[$1]) { print $1, $2, ($1 in aimed ? "systemd" : $4) }' services -
}
was_started() { grep -qsxF "${startedAgain} $1" "$d.started"; }
add() {
  case " $starts " in *" $1 "*) return ;; esac
  # A socket can't be opened for a service that is already running.
  case $1 in *.socket) starts="$1 $starts" ;; *) starts="$starts $1" ;; esac
  # Check each unit that is down: systemd forgets what stopped units need.
  for other in $(units | awk 'NR == FNR { down[$1]; next } $2 != "inactive" { delete down[$1] } END { for (unit in down) print unit }' services -); do
    if systemctl show --property=Requires,BindsTo,PartOf --value -- "$other" | tr ' ' '\\n' | grep -qxF -- "$1"; then add "$other"; fi
  done
}
starts=
changed > changed
[ -s changed ] || [ -e "$d.started" ] || exit 0
while read -r unit state by; do
  if [ "$by" != systemd ] || was_started "$unit"; then continue; fi
  # This also gives back the starts that the fault has used up: the next one may have been one too many.
  systemctl --no-ask-password reset-failed -- "$unit"
  # It may have failed since it was listed, and is merely inactive then.
  if [ "$state" = failed ] || { [ "$state" != inactive ] && [ "$(systemctl is-active -- "$unit")" = inactive ]; }; then
    add "$unit"
    echo "${startedAgain} $unit" >> "$d.started"
  fi
done < changed
if [ -n "$starts" ]; then
  tell "$key: starting $starts again"
  systemctl --no-ask-password start --no-block -- $starts
fi
# A crash-looping unit is briefly active each time, so its state must be stable for a second.
unsteady=
if [ -e "$d.started" ]; then
  for round in 1 2 3 4; do
    units > before
    sleep 1
    unsteady=$(units | awk 'FILENAME == "before" { was[$0]; next } $2 == "activating" || !($0 in was) { print "${startedAgain}", $1 }' before - | grep -xFf "$d.started")
    [ -n "$unsteady" ] || break
  done
fi
down=$(echo "$unsteady" | sed -n 's/^${startedAgain} \\(.*\\)/\\1 failed during the fault, and is still starting/p'
changed | while read -r unit state by; do
  if [ "$state" != failed ]; then continue; fi
  if was_started "$unit"; then
    echo "$unit failed during the fault, and again after it: see journalctl -u $unit, then systemctl start $unit"
  elif [ "$by" != trigger ]; then
    echo "$unit failed during the fault, and is not set to restart: systemctl start $unit, or systemctl reset-failed $unit if it may stay down"
  fi
done)
[ -z "$down" ] || { echo "$down" | paste -s -d ';' - | sed 's/;/; /g'; exit 1; }`;
