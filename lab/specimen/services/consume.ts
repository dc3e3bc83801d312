import { setTimeout as pause } from "node:timers/promises";
import type { ConsumerMessages, JsMsg } from "@nats-io/jetstream";
import type { EventBus } from "./event-bus.ts";
import type { EventSurroundings } from "./service.ts";

export interface ConsumeOptions {
  readonly topic: string;
  readonly group: string;
  /** How often it processes new events. */
  readonly everyMs: number;
  /** @throws Unfit for an event that it can never process */
  take(text: string, bus: EventBus): Promise<void>;
}

/** An event that a consumer can't process, now or ever. */
export class Unfit extends Error {
  override readonly name = "Unfit";
}

/** A server gives one pod all that it has asked for before the next pod gets any. */
const askedAtOnce = 10;
const againMs = 250;

/**
 * Processes events a batch at a time. Each is acknowledged once the whole batch is done: if this pod dies before,
 * others get all of it again. What can never be processed is set aside under `<group>.refused`, so that it holds up
 * nothing.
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
      await pause(everyMs);
      const batch = inHand.splice(0);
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
