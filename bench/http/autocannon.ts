/** Sends requests with autocannon: those of each second in a burst at its beginning. */
import autocannon from "autocannon";

const [url, perSecond, seconds] = process.argv.slice(2) as [string, string, string];
await autocannon({ url, connections: 10, overallRate: Number(perSecond), duration: Number(seconds) });
