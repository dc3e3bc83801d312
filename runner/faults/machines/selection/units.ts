/** What systemd takes down together with a unit. */

/**
 * Shell functions. `add_units <unit>…` adds active units to `$units`, with their triggers and the units that require
 * them: systemd stops and restarts those too. `print_collateral` prints the processes of all, for `choosePlaces`.
 */
export const unitLibrary = `units=
add_units() {
  for unit; do
    case " $units " in *" $unit "*) continue ;; esac
    systemctl is-active --quiet "$unit" || continue
    units="$units\${units:+ }$unit"
    add_units $(systemctl show --property=TriggeredBy --property=RequiredBy --property=BoundBy --property=ConsistsOf --value "$unit")
  done
}
print_collateral() {
  for unit in $units; do grep -lF -e "/$unit" /proc/[0-9]*/cgroup 2>/dev/null; done | sed 's|/proc/\\([0-9]*\\).*|collateral: \\1|'
}`;
