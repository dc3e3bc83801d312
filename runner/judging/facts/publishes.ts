import { z } from "zod";
import { number } from "../../core/index.ts";

export const publishesSchema = z
  .object({ sent: number, failed: number })
  .optional()
  .describe("The events that it published since the first fault, if some were never acknowledged");
