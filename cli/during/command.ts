import { allowProtected, command, env, envFrom, lab, lockTimeout, out, set, verbose } from "../options.ts";

export const during = command({
  takes: "[command...]",
  usage: "[options] -- <command> [arguments]\n       firedrill during [options] --for <time>",
  help: "measure what is down, and for how long, while a command runs or while others work; injects no fault",
  completes: "drills",
  runsDrills: true,
  troubleshoots: true,
  options: {
    for: {
      value: "<time>",
      help: "run no command: report outages as they happen, and write a report after this time, such as 2h, or on Ctrl-C",
    },
    env,
    envFrom,
    lab,
    probe: {
      value: "<probe>",
      help: "what to watch: 'http <url>', 'tcp <host:port>', 'dns <name>', 'grpc <host:port>', each with any key=value after it, or a kind such as etcd-write; by default what suits the environment",
      repeats: true,
      default: [],
    },
    service: {
      value: "<service>",
      help: "a Kubernetes Service to send requests to: shop/web, or shop/web:8080/health; by default that of each workload",
      repeats: true,
      default: [],
    },
    podStarts: {
      value: "<namespace>",
      help: "check at the end that a new pod can start: in shop, or like those of shop/deployment/web",
      repeats: true,
      default: [],
    },
    objective: {
      value: "<objective>",
      help: "what must hold for clients, such as 'longestOutage: 5s'",
      repeats: true,
      default: [],
    },
    drill: { value: "<drill>", help: "use the probes and SLOs of a drill, without its faults" },
    set,
    name: {
      value: "<name>",
      help: "the name of these runs in the history; by default derived from the command, or observe with --for",
    },
    lockTimeout,
    out,
    verbose: { help: `print the result in full; with --for, ${verbose.help}` },
    allowProtected: {
      ...allowProtected,
      help: `${allowProtected.help}; with --for, only if a probe does more than read`,
    },
  },
  platform: (options) => ({ measures: true, runsCommand: options.for === undefined }),
  action: async (options, words: string[]): Promise<number> =>
    (await import("./during.ts")).duringCommand(words, options),
});

const { for: _for, ...watching } = during.options;

export const observe = command({
  takes: "<time>",
  help: "the former name of firedrill during --for",
  troubleshoots: true,
  options: watching,
  platform: () => ({ measures: true }),
  action: (options, time: string) => during.action({ ...options, for: time }, [] as never),
});
