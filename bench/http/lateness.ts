/**
 * Records how late a sender's requests were, in milliseconds. Its memory is allocated in advance: a growing array would
 * cause garbage collections that count as the sender's.
 */
export function recordLateness(perSecond: number, seconds: number) {
  const warmUpMs = 3_000;
  const lateMs = new Float64Array(perSecond * seconds).fill(0);
  let count = 0;
  setTimeout(() => (count = 0), warmUpMs);
  return {
    add(ms: number): void {
      if (count < lateMs.length) lateMs[count++] = Math.abs(ms);
    },
    p99: () => lateMs.slice(0, count).sort()[Math.floor(0.99 * count)],
  };
}
