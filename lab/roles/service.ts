import { paths } from "../mounts.ts";

/**
 * Lines of the shell loop that keeps a machine's program running. The first remembers when it was started, using only
 * shell builtins: nine booting machines share a few processors.
 */
export const startsNow = "read -r started rest < /proc/uptime";

/** Prints how the program exited and after how long, in the form that the crash loop check reads. */
export const saysEnd = (program: string): string =>
  `how=$?; read -r ended rest < /proc/uptime; echo "service: restarting=${program} uptime=$((\${ended%.*} - \${started%.*}))s exit=$how"`;

/** Waits a second before the program is started again, and for as long as restarts are disabled. */
export const waitsToStart = `sleep 1; while [ -e ${paths.noRestart} ]; do sleep 0.2; done`;
