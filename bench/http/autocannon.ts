/** Sends requests with autocannon: in one burst at the start of each second. */
import autocannon from "autocannon";

const [url, perSecond, seconds] = process.argv.slice(2) as [string, string, string];
await autocannon({ url, connections: 10, overallRate: Number(perSecond), duration: Number(seconds) });
