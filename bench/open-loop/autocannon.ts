/** Sends requests with autocannon: those of each second in a burst at its beginning. Prints what it took. */
import autocannon from "autocannon";
import { measure } from "./measured.ts";

const [url, perSecond, seconds] = process.argv.slice(2) as [string, string, string];
let answered = 0;
const instance = autocannon(
  { url, connections: 10, overallRate: Number(perSecond), duration: Number(seconds) + 10 },
  () => {},
);
instance.on("response", () => (answered += 1));
process.stdout.write(JSON.stringify(await measure(Number(seconds), () => answered)));
instance.stop();
