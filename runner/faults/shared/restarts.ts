/**
 * Shell functions that find what restarts a killed process; they need `processLibrary`. `restarter <pid> <all>` prints
 * what would, if known, when all of these processes are killed at once.
 *
 * A unit or container is only restarted when its main process exits. Inits such as tini exit with their child.
 */
const restartLibrary = `
name_of() { read -r name 2>/dev/null < "/proc/$1/comm" && echo "$name"; }
is_among() { case " $2 " in *" \${1:-none} "*) ;; *) return 1 ;; esac; }
first_inside() { [ "$(awk '/^NSpid:/ && NF > 2 { print $NF }' "/proc/$1/status" 2>/dev/null)" = 1 ]; }
ends_container() {
  first_inside "$1" && return
  first=$(parent_of "$1") && first_inside "$first" || return 1
  case $(name_of "$first") in tini | docker-init | dumb-init | catatonit) ;; *) return 1 ;; esac
}
by_container() {
  ends_container "$1" || return 1
  if grep -q kubepods "/proc/$1/cgroup"; then echo 'its kubelet'; return; fi
  container=$(grep -oE '[0-9a-f]{64}' "/proc/$1/cgroup" | tail -n 1)
  [ -n "$container" ] || return 1
  for tool in docker podman nerdctl; do
    said=$($tool inspect "$container" 2>/dev/null | tr -d ' \\n\\t') || continue
    policy=$(echo "$said" | grep -oE '("RestartPolicy":\\{"Name"|restart\\.policy"):"(always|unless-stopped|on-failure)' | head -n 1)
    if [ -n "$policy" ]; then echo "$tool (restart: \${policy##*\\"})"; return; fi
  done
  return 1
}
by_unit() {
  unit=$(unit_of "$1")
  [ -n "$unit" ] && is_among "$(systemctl show --property=MainPID --value "$unit" 2>/dev/null)" "$2" || return 1
  case $(systemctl show --property=Restart --value "$unit") in always | on-failure | on-abnormal | on-abort) echo "$unit" ;; *) return 1 ;; esac
}
by_parent() {
  parent=$(name_of "$(parent_of "$1")")
  case $parent in runsv | s6-supervise | supervise | supervisord | supervise-daemo) echo "$parent" ;; *) return 1 ;; esac
}
restarter() { by_container "$1" || by_unit "$1" "$2" || by_parent "$1"; }`;

/**
 * For planning, after `findsProcesses`: reports what restarts them as the fact `restarter`.
 *
 * @param refuses whether to refuse if nothing is known to
 */
export const findsRestarters = (refuses: boolean): string => `${restartLibrary}
all=$(echo $(pids))
restarters=
for pid in $all; do
  # It dies and is restarted with its parent.
  if is_among "$(parent_of "$pid")" "$all"; then continue; fi
  if one=$(restarter "$pid" "$all"); then
    case $restarters in *"$one"*) ;; *) restarters="$restarters\${restarters:+, }$one" ;; esac
  ${
    refuses
      ? `else
    echo "refused: found nothing that would restart $(name_of "$pid") ($pid); if something does, name it with restartedBy"
  `
      : ""
  }fi
done
[ -z "$restarters" ] || echo "fact: restarter $restarters"`;
