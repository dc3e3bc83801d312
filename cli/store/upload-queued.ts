import { queued, recovered } from "../platform/upload-queue.ts";

/** A failure is only a warning. */
export async function uploadQueued(): Promise<void> {
  for (const [key, upload] of queued) {
    queued.delete(key);
    await (await import("./upload.ts")).uploadPending(upload, recovered);
  }
}
