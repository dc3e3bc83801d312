import { command, env, json, lab, set } from "../options.ts";

export const permissions = command({
  takes: "[drills...]",
  help: "print the minimal Kubernetes roles, IAM policy and Kafka ACLs that drills need; touches nothing; by default for all drills that the platform can run",
  completes: "drills",
  options: {
    env: { ...env, help: "the platform: restrict them to its account, region, tags and namespaces" },
    serviceAccount: {
      value: "<namespace/name>",
      help: "bind the roles to this service account instead of firedrill's current identity",
      repeats: true,
      default: [],
    },
    watchdog: { help: "print only what the watchdog needs to undo the drills" },
    set,
    json,
    only: { value: "<part>", help: "print only one of them", choices: ["kubernetes", "iam", "kafka"] },
    format: {
      value: "<format>",
      help: "print only the IAM policy, ready to apply",
      choices: ["terraform", "cloudformation"],
    },
  },
  action: async (options, drills: string[]): Promise<number> =>
    (await import("./permissions.ts")).permissionsCommand(drills, options),
});

export const doctor = command({
  takes: "[drills...]",
  help: "check that the platform grants the permissions that drills need, and list those that are missing; the whole catalogue by default",
  completes: "drills",
  options: { env, lab, set },
  platform: () => ({}),
  action: async (options, drills: string[]): Promise<number> =>
    (await import("./doctor.ts")).doctorCommand(drills, options),
});
