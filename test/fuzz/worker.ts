import { parentPort, workerData } from "node:worker_threads";
import { fuzz } from "./fuzz.ts";

// A thread that fuzzes by itself: two are done in half the time.
parentPort!.postMessage(await fuzz(workerData as { seed: number; count: number }));
