import { consume } from "./consume.ts";
import { paymentIn } from "./ledger.ts";
import { notFound, ok, type Service, type Surroundings } from "./service.ts";

const everyMs = 50;

/** Tells customers of each payment that was booked. `GET /notifications`: how many this pod has sent. */
export const notifications = ({ events }: Surroundings): Service => {
  let sent = 0;
  if (events) {
    consume(events, {
      topic: "ledger.booked",
      group: "notifications",
      everyMs,
      async take(text, { publish }) {
        const { id, account } = paymentIn(text);
        await publish("notifications.sent", id, { id, account });
        sent += 1;
      },
    });
  }
  return (asked) => (asked.method === "GET" && asked.segments.length === 1 ? ok({ sent }) : notFound(asked));
};
