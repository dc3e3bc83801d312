import { setTimeout as pause } from "node:timers/promises";
import type { ConsumerMessages, JsMsg } from "@nats-io/jetstream";
import type { EventBus } from "./event-bus.ts";
import { isAccount, notFound, ok, type EventSurroundings, type Service, type Surroundings } from "./service.ts";

/** A ledger writes several bookings at once. */
const everyMs = 500;

/** Books each payment that was made, and publishes an event. `GET /ledger`: how many this pod has booked. */
export const ledger = ({ events }: Surroundings): Service => {
  let booked = 0;
  if (events) {
    consume(events, {
      topic: "payments.made",
      group: "ledger",
      everyMs,
      async take(text, { publish }) {
        const { id, account } = paymentIn(text);
        await publish("ledger.booked", id, { id, account });
        booked += 1;
      },
    });
  }
  return (asked) => (asked.method === "GET" && asked.segments.length === 1 ? ok({ booked }) : notFound(asked));
};

export function paymentIn(text: string): { readonly id: string; readonly account: string } {
  let given: { id?: unknown; account?: string } | null;
  try {
    given = JSON.parse(text) as typeof given;
  } catch (error) {
    if (error instanceof SyntaxError) throw new Unfit("it is not JSON", { cause: error });
    throw error;
  }
  const { id, account } = given ?? {};
  if (typeof id !== "string" || !isAccount(account)) throw new Unfit("it names no payment and account");
  return { id, account };
}

interface ConsumeOptions {
  readonly topic: string;
  readonly group: string;
  readonly everyMs: number;
  /** @throws Unfit for an event that it can never process */
  take(text: string, bus: EventBus): Promise<void>;
}

/** An event that a consumer can't process, now or ever. */
class Unfit extends Error {
  override readonly name = "Unfit";
}

/** A server gives one pod all that it has asked for before the next pod gets any. */
const askedAtOnce = 10;
const againMs = 250;

/**
 * Events are acknowledged once their whole batch is done: if this pod dies first, others get all of it again. What can
 * never be processed goes to `<group>.refused`, so that it blocks nothing.
 */
export function consume(
  { use, wrong, log, onEnd }: EventSurroundings,
  { topic, group, everyMs, take }: ConsumeOptions,
): void {
  const inHand: JsMsg[] = [];
  let ending = false;
  let messages: ConsumerMessages | undefined;

  async function keepTaking(bus: EventBus): Promise<void> {
    while (!ending) {
      const consumer = await bus.consumer(topic, group);
      messages = await consumer.consume({
        max_messages: askedAtOnce,
        expires: 2_000,
        abort_on_missing_resource: true,
        callback: hear,
      });
      const error = await messages.closed();
      if (!ending) log(`${topic} is gone${error ? `: ${error.message}` : ""}; looking for it again`);
      await pause(againMs);
    }
  }

  function hear(message: JsMsg): void {
    if (wrong.has("acks-early")) message.ack();
    inHand.push(message);
  }

  async function takeOne(message: JsMsg, bus: EventBus): Promise<void> {
    for (;;) {
      try {
        return await take(message.string(), bus);
      } catch (error) {
        if (!(error instanceof Unfit)) throw error;
        log(`can't process event ${message.seq}: ${error.message}`);
        if (!wrong.has("retries-forever"))
          return bus.publish(`${group}.refused`, `${message.seq}`, { why: error.message, event: message.string() });
        await pause(againMs);
      }
    }
  }

  async function workOff(bus: EventBus): Promise<void> {
    while (!ending || inHand.length > 0) {
      // The sabotaged consumer stays a batch behind. Otherwise a kill right after a batch would lose nothing.
      const size = wrong.has("acks-early") ? inHand.length : Infinity;
      await pause(everyMs);
      const batch = inHand.splice(0, size);
      await Promise.all(batch.map((message) => takeOne(message, bus)));
      if (!wrong.has("acks-early")) for (const message of batch) message.ack();
    }
  }

  const { promise: done, resolve } = Promise.withResolvers<void>();
  let isWorking = false;
  use(async (bus) => {
    isWorking = true;
    await Promise.all([keepTaking(bus), workOff(bus)]);
    resolve();
  });
  onEnd(async () => {
    ending = true;
    await messages?.close();
    if (isWorking) await done;
  });
}

const notifyEveryMs = 50;

/** Tells customers of each payment that was booked. `GET /notifications`: how many this pod has sent. */
export const notifications = ({ events }: Surroundings): Service => {
  let sent = 0;
  if (events) {
    consume(events, {
      topic: "ledger.booked",
      group: "notifications",
      everyMs: notifyEveryMs,
      async take(text, { publish }) {
        const { id, account } = paymentIn(text);
        await publish("notifications.sent", id, { id, account });
        sent += 1;
      },
    });
  }
  return (asked) => (asked.method === "GET" && asked.segments.length === 1 ? ok({ sent }) : notFound(asked));
};
