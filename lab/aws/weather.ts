import type { Cloud } from "./cloud.ts";
import { AwsError } from "./protocol/errors.ts";
import type { Service } from "./services.ts";

const slowestMs = 3_000;
const quickestMs = 1_000;

/** Delays, throttling and corrupted responses. Deterministic: the same in each lab, call by call. */
export interface Weather {
  isDown(): boolean;
  hit(service: Service): Promise<void>;
  /** The response to send: unchanged, or something that a proxy between caller and API might return. */
  spoil(answer: RawAnswer): RawAnswer;
}

interface RawAnswer {
  readonly status: number;
  readonly body: string;
}

export function createWeather(cloud: Cloud): Weather {
  const chance = createChance();
  return {
    isDown: () => cloud.sabotage.isOn("api-down"),
    async hit(service) {
      if (cloud.sabotage.isOn("api-slow")) {
        await cloud.timers.delay(quickestMs + chance() * (slowestMs - quickestMs));
      }
      if (cloud.sabotage.isOn("api-throttled") && chance() * 100 < cloud.sabotage.amount("api-throttled")) {
        throw tooMany(service);
      }
    },
    spoil(answer) {
      if (!cloud.sabotage.isOn("api-wrong") || chance() * 100 >= cloud.sabotage.amount("api-wrong")) return answer;
      return spoilt[Math.floor(chance() * spoilt.length)]!(answer);
    },
  };
}

const page = "<html><head><title>Maintenance</title></head><body>Back soon</body></html>";

export const spoilt: readonly ((answer: RawAnswer) => RawAnswer)[] = [
  () => ({ status: 200, body: page }),
  () => ({ status: 200, body: "" }),
  ({ status, body }) => ({ status, body: body.slice(0, body.length / 2) }),
  () => ({ status: 502, body: page }),
  () => ({ status: 200, body: "<DescribeNothingResponse></DescribeNothingResponse>" }),
];

export function tooMany({ protocol }: Pick<Service, "protocol">): AwsError {
  return protocol === "ec2"
    ? new AwsError("RequestLimitExceeded", "Request limit exceeded.", 503)
    : new AwsError("Throttling", "Rate exceeded", 400);
}

/** Deterministic pseudo-random numbers from 0 up to 1: Park and Miller's generator. */
function createChance(): () => number {
  let last = 20_171_027;
  return () => {
    last = (last * 48_271) % 2_147_483_647;
    return last / 2_147_483_647;
  };
}
