import { parseDocument } from "yaml";
import { isMapping } from "../../scenarios/yaml-tree.ts";
import type { Carried } from "./experiment.ts";
import type { Select } from "./fis-targets.ts";
import type { Part } from "./source.ts";

/** AWS's own SSM documents for FIS: they break something on machines. */
export function byDocument(given: Part, select: Select, remark: (text: string) => void): Carried {
  const called = /AWSFIS-Run-([\w-]+)/.exec(JSON.stringify(given.at("documentArn").value) ?? "")?.[1];
  given.take("documentArn");
  const document = parseDocument(given.text("documentParameters") ?? "{}", { logLevel: "silent" });
  if (document.errors.length > 0) return "its documentParameters are neither JSON nor YAML";
  const read: unknown = document.toJS();
  const parameters = isMapping(read) ? read : {};
  const asked = new Set(["DurationSeconds", "InstallDependencies"]);
  const value = (key: string): string | undefined => {
    asked.add(key);
    const found = parameters[key];
    return found === undefined || found === "" ? undefined : String(found);
  };
  if (value("Sources") !== undefined && value("Sources") !== "ALL")
    return "it affects only some addresses, and the drill would slow down more: select peers";
  const piece = pieceOf(called, value, select, remark);
  if (typeof piece !== "string")
    for (const key of Object.keys(parameters))
      if (!asked.has(key))
        remark(`${called} has ${key}: ${String(parameters[key])}, and ${piece.kind} has no equivalent`);
  return piece;
}

function pieceOf(
  called: string | undefined,
  value: (key: string) => string | undefined,
  select: Select,
  remark: (text: string) => void,
): Carried {
  switch (called) {
    case "CPU-Stress":
      if ((value("CPU") ?? "0") !== "0")
        return "cpu-pressure takes a share of all processors, but this takes only some processors";
      return { kind: "cpu-pressure", take: `${value("LoadPercent") ?? "100"}%`, select };
    case "Memory-Stress":
      return { kind: "memory-pressure", take: `${value("Percent") ?? "80"}%`, select };
    case "Network-Latency":
    case "Network-Latency-Sources":
      return {
        kind: "network-slow",
        delay: `${value("DelayMilliseconds") ?? "200"}ms`,
        ...(Number(value("JitterMilliseconds") ?? 0) > 0 ? { jitter: `${value("JitterMilliseconds")}ms` } : {}),
        select,
      };
    case "Network-Packet-Loss":
    case "Network-Packet-Loss-Sources":
      remark("the drill drops packets in both directions");
      return { kind: "network-slow", loss: `${value("LossPercent") ?? "7"}%`, select };
    case "Disk-Fill":
      remark("disk-fill leaves a tenth of the system disk free, or 1 GB");
      return { kind: "disk-fill", path: "/", to: `${value("Percent") ?? "95"}%`, select };
    case "Kill-Process":
      if (value("ProcessName") === undefined) return "it names no process";
      remark("process-kill kills with SIGKILL, whatever signal the document has");
      return { kind: "process-kill", process: { name: value("ProcessName") }, select };
    default:
      return "drill files can't run commands";
  }
}
