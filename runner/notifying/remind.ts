import type { Clock, Mask } from "../core/index.ts";
import type { NotifySettings } from "../environment/index.ts";
import type { EntryBodies } from "../journal/index.ts";
import type { LeftRun } from "../recovery/index.ts";
import { brokenNotice, type Notice, type NoticeWords } from "./notice.ts";
import { receiversOf, send, type Post, type Receiver } from "./receivers.ts";

const minuteMs = 60_000;
/** The intervals between messages to one receiver; the last one repeats. */
const againAfterMs = [5 * minuteMs, 15 * minuteMs, 60 * minuteMs, 240 * minuteMs];

/** What a receiver is to be told now, of what a run has left. */
export interface Due {
  readonly receiver: Receiver;
  readonly notice: Notice;
}

/**
 * Who has to be told again that something is not undone, or that it is undone at last. The journal says what they have
 * heard, from the run or from whoever undoes it: nobody is told twice, and what was not delivered is due again.
 */
export function dueNotices(
  { started, open, told }: LeftRun,
  settings: NotifySettings,
  clock: Clock,
  words: NoticeWords,
): Due[] {
  const nowMs = clock.wall();
  const at = new Date(nowMs).toISOString();
  return receiversOf(settings, clock).flatMap((receiver) => {
    if (!receiver.on.includes("broken")) return [];
    const heard = told.filter(({ to, outcome }) => to === receiver.name && outcome === "delivered");
    const last = heard.at(-1);
    const due = [{ receiver, notice: brokenNotice(started, at, open, heard.length + 1, words) }];
    if (open.length === 0) return last ? due : [];
    const pauseMs = againAfterMs[heard.length - 1] ?? againAfterMs.at(-1)!;
    return last && nowMs - Date.parse(last.at) < pauseMs ? [] : due;
  });
}

export interface RemindOptions {
  readonly clock: Clock;
  readonly mask: Mask;
  readonly post: Post;
  /** Records a message's delivery result. */
  record(body: EntryBodies["notification"]): void;
}

/** Sends them all at once. */
export async function remind(due: readonly Due[], { clock, mask, post, record }: RemindOptions): Promise<void> {
  await Promise.all(
    due.map(async ({ receiver, notice }) =>
      record({
        to: receiver.name,
        about: notice.about,
        outcome: await send(receiver, mask.data(notice), { clock, post }),
      }),
    ),
  );
}
