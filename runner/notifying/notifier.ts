import type { Clock, Mask, Plan } from "../core/index.ts";
import type { NotifySettings } from "../environment/index.ts";
import type { Entry, EntryBodies } from "../journal/index.ts";
import type { JudgedRun } from "../judging/index.ts";
import { openFaults, type LeftRun } from "../recovery/index.ts";
import {
  abortNotice,
  brokenNotice,
  isAborting,
  startNotice,
  verdictNotice,
  type Notice,
  type NoticeWords,
} from "./notice.ts";
import { receiversOf, send, withinGrace, type Post, type Receiver } from "./delivery.ts";

/** Notifies an environment's receivers in the background: the run never waits for them. */
export interface Notifier {
  /** Takes each entry of the journal as it is written. Never throws, and returns at once. */
  onEntry(entry: Entry): void;
  /**
   * Sends the verdict, and waits a few seconds for pending messages before giving up on them.
   *
   * @returns whether a delivery has failed since {@link onEntry} saw the end of the run; the journal has it
   */
  conclude(run: JudgedRun, receipt?: string): Promise<boolean>;
}

interface NotifierOptions extends RemindOptions {
  readonly settings: NotifySettings;
  readonly words: NoticeWords;
}

export function createNotifier({ settings, clock, mask, record, post, words }: NotifierOptions): Notifier {
  const receivers = receiversOf(settings, clock);
  /** Each receiver's queue: messages go one at a time, so that a verdict comes after its start. */
  const queues = new Map(receivers.map(({ name }) => [name, Promise.resolve()]));
  const givingUp = new AbortController();
  let started: Extract<Entry, { type: "run.started" }> | undefined;
  /** The journal's entries about faults, to know at the end what isn't undone. */
  const ofFaults: Entry[] = [];
  let plan: Plan | undefined;
  let aborted = false;
  let isUndoneEarly = false;
  let failedAtEnd = false;

  const deliver = async (receiver: Receiver, notice: Notice): Promise<void> => {
    const outcome = await send(receiver, notice, { clock, post, mask }, givingUp.signal);
    if (outcome !== "delivered") failedAtEnd = true;
    record({ to: receiver.name, about: notice.about, outcome });
  };
  const tell = (notice: Notice): void => {
    for (const receiver of receivers) {
      if (!receiver.on.includes(notice.about)) continue;
      queues.set(
        receiver.name,
        queues.get(receiver.name)!.then(() => deliver(receiver, notice)),
      );
    }
  };

  return {
    onEntry(entry) {
      if (entry.type === "run.started") started = entry;
      if (entry.type === "plan") plan = entry.plan;
      if (entry.type === "phase" && entry.phase === "baseline" && started) tell(startNotice(started, plan, words));
      if (entry.type.startsWith("fault.")) ofFaults.push(entry);
      if (entry.type === "run.ended") failedAtEnd = false;
      if (entry.type === "run.ended" && entry.outcome === "not-undone" && started)
        tell(brokenNotice(started, entry.at, openFaults(ofFaults, started), 1, words));
      isUndoneEarly ||= entry.type === "note" && entry.fact?.code === "undone-early";
      // An injection that an early undo cuts short aborts nothing.
      if (isUndoneEarly && entry.type === "fault.failed") return;
      if (aborted || !started || !isAborting(entry)) return;
      aborted = true;
      tell(abortNotice(started, entry, words));
    },
    async conclude(run, receipt) {
      tell({ ...verdictNotice(run, words), ...(receipt !== undefined && { receipt }) });
      await withinGrace(Promise.all(queues.values()), clock, givingUp);
      return failedAtEnd;
    },
  };
}

const minuteMs = 60_000;
/** The intervals between messages to one receiver; the last one repeats. */
const againAfterMs = [5 * minuteMs, 15 * minuteMs, 60 * minuteMs, 240 * minuteMs];

interface Due {
  readonly receiver: Receiver;
  readonly notice: Notice;
}

/**
 * Who is due a reminder that something is not undone, or the news that it finally is. The journal records what each has
 * been sent: nobody is told twice, and a failed delivery is due again.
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

interface RemindOptions {
  readonly clock: Clock;
  readonly mask: Mask;
  readonly post: Post;
  record(body: EntryBodies["notification"]): void;
}

export async function remind(due: readonly Due[], { clock, mask, post, record }: RemindOptions): Promise<void> {
  await Promise.all(
    due.map(async ({ receiver, notice }) =>
      record({
        to: receiver.name,
        about: notice.about,
        outcome: await send(receiver, notice, { clock, post, mask }),
      }),
    ),
  );
}
