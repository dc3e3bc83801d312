/** What systemd takes down together with a unit. */

/** The properties that list the units to which a stop, or a restart, of a unit spreads. */
export const dependents = "RequiredBy,BoundBy,ConsistsOf,PropagatesStopTo";

/**
 * Shell functions. `add_units <unit>…` adds active units to `$units`, with all that they lead to through these
 * properties. `print_collateral` prints the processes that end with them, for `choosePlaces`.
 *
 * In a list, systemctl quotes a name that has a backslash, such as that of a mount with a hyphen in its path.
 */
export const unitLibrary = (properties: string): string => `units=
related() { systemctl show --property="$2" --value "$1" | sed 's/"//g; s/\\\\\\\\/\\\\/g'; }
add_units() {
  for unit; do
    case " $units " in *" $unit "*) continue ;; esac
    systemctl is-active --quiet "$unit" || continue
    units="$units\${units:+ }$unit"
    add_units $(related "$unit" ${properties})
  done
}
print_collateral() {
  for unit in $units; do
    case $(related "$unit" KillMode) in
      process | none) related "$unit" MainPID ;;
      *) grep -lF -e "/$unit" /proc/[0-9]*/cgroup 2>/dev/null | cut -d / -f 3 ;;
    esac
  done | sed 's/^/collateral: /'
}`;
