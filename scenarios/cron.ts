import { Cron } from "croner";

/** Only what cron, systemd, Kubernetes and GitHub all understand: numbers, names, lists, ranges and steps. */
const field = /^(?:\*|(?:\d+|[a-z]{3})(?:-(?:\d+|[a-z]{3}))?)(?:\/\d+)?$/i;

const named: Readonly<Record<string, string>> = {
  "@yearly": "0 0 1 1 *",
  "@annually": "0 0 1 1 *",
  "@monthly": "0 0 1 * *",
  "@weekly": "0 0 * * 0",
  "@daily": "0 0 * * *",
  "@midnight": "0 0 * * *",
  "@hourly": "0 * * * *",
};

const lasts = [59, 23, 31, 12, 6] as const;
const weekdayNames = ["sun", "mon", "tue", "wed", "thu", "fri", "sat"];

/** An arbitrary starting point: whether an expression ever fires doesn't depend on the current time. */
const anyTime = new Date(0);

/** What is wrong with a five-field cron expression and how to fix it; undefined if it is valid. */
export function cronProblem(expression: string): string | undefined {
  const zone = /^\s*(?:CRON_)?TZ=(\S+)/.exec(expression);
  if (zone) return `give the time zone separately, as Kubernetes requires: timeZone: ${zone[1]}`;
  const fields = plainCron(expression).split(" ");
  if (fields.length !== 5)
    return "give five fields (minute, hour, day of the month, month and day of the week), such as 30 10 * * tue";
  const strange = fields.flatMap((text) => text.split(",")).find((part) => !field.test(part));
  if (strange !== undefined)
    return `"${strange}" is not portable cron syntax; give numbers, names such as tue, lists, ranges and steps${strange.includes("#") ? `; ${onBothDays("0 18 1-7 * *", "tue")}` : ""}`;
  const [minute, hour, day, month, weekday] = fields;
  // People read the two day fields as "and". Cron reads them as "or", which runs drills on many more days.
  if (day !== "*" && weekday !== "*")
    return `cron would run it on every day that matches either day field; for that, write two slots; ${onBothDays(`${minute} ${hour} ${day} ${month} *`, weekdaysIn(weekday!))}`;
  try {
    return cronOf(expression).nextRun(anyTime) ? undefined : "there is no such day; give a date that exists";
  } catch (error) {
    return `${(error as Error).message.replace(/^CronPattern: /, "")}; give five fields such as 30 10 * * tue`;
  }
}

function onBothDays(expression: string, weekdays: string): string {
  return `for certain weekdays of the month, write cron: '${expression}', and add to the file windows: [{ days: [${weekdays}], from: '00:00', to: '24:00' }]`;
}

/** The days of a weekday field, as `windows` names them. A field that isn't a plain list gives an example instead. */
function weekdaysIn(text: string): string {
  const days = text.split(",").map(weekdayOf);
  return days.every((day) => day !== undefined) ? days.map((day) => weekdayNames[day % 7]).join(", ") : "tue";
}

/** Schedules nothing: it only computes times, treating wall-clock time as UTC. */
export function cronOf(expression: string): Cron {
  return new Cron(plainCron(expression), { mode: "5-part", utcOffset: 0, paused: true });
}

/**
 * The same schedule in five fields that every cron reads alike. Implementations differ on Sunday (CronJobs accept only
 * 0, and not at the end of a range), on steps from a single number, and on whether a star in a list still means any
 * day.
 */
export function plainCron(expression: string): string {
  const fields = (named[expression.trim().toLowerCase()] ?? expression).split(/\s+/).filter(Boolean);
  return fields.map((text, index) => (fields.length === 5 ? plainField(text, index) : text)).join(" ");
}

function plainField(text: string, index: number): string {
  const parts = text.split(",");
  if (parts.some((part) => /^[*?](?:\/0*1)?$/.test(part)))
    return parts.every((part) => field.test(part) || part.startsWith("?")) ? "*" : text;
  return parts
    .map((part) => part.replace(/^(\w+)\/(\d+)$/, `$1-${lasts[index]}/$2`))
    .map((part) => (index === 4 ? plainWeekdays(part) : part))
    .join(",");
}

/** Rewrites a part of the weekday field without a 7, and without a range that ends on Sunday. */
function plainWeekdays(part: string): string {
  const [, from = "", to, step = "1"] = /^(\w+)(?:-(\w+))?(?:\/(\d+))?$/.exec(part) ?? [];
  const first = weekdayOf(from);
  const last = to === undefined ? first : weekdayOf(to);
  if (first === undefined || last === undefined || Number(step) < 1) return part;
  if (to === undefined) return first === 7 ? "0" : part;
  if (last !== 7 && (last !== 0 || first === 0)) return part;
  const days = Array.from({ length: 8 - first }, (_, index) => first + index).filter(
    (_, index) => index % Number(step) === 0,
  );
  return [0, 1, 2, 3, 4, 5, 6].filter((day) => days.includes(day) || (day === 0 && days.includes(7))).join(",");
}

function weekdayOf(text: string): number | undefined {
  if (/^[0-7]$/.test(text)) return Number(text);
  const index = weekdayNames.indexOf(text.toLowerCase());
  return index < 0 ? undefined : index;
}
