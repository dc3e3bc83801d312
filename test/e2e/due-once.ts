/**
 * A cron expression, in UTC, with one slot that is due now and stays due for the default `late`. With `* * * * *`, what
 * a scheduler does depends on whether the minute turns during the test.
 */
export function dueOnce(): string {
  const now = new Date();
  return `${now.getUTCMinutes()} ${now.getUTCHours()} * * *`;
}
