import { appendFileSync, readdirSync, renameSync, rmSync, statSync } from "node:fs";
import { join } from "node:path";

const routine = [
  ...["", "apps", "batch", "policy"].map((group) => ({ group, resources: ["*/status"] })),
  { group: "coordination.k8s.io" },
];

/** As in real clusters: changes and container access, but not what the cluster's own components do every second. */
export const auditPolicy = {
  apiVersion: "audit.k8s.io/v1",
  kind: "Policy",
  omitStages: ["RequestReceived"],
  rules: [
    {
      level: "None",
      resources: [
        { group: "", resources: ["events"] },
        ...["events", "authentication", "authorization"].map((name) => ({ group: `${name}.k8s.io` })),
      ],
    },
    { level: "None", userGroups: ["system:nodes"], resources: routine },
    {
      level: "None",
      users: ["system:apiserver", "system:kube-scheduler", "system:kube-controller-manager"],
      resources: routine,
    },
    { level: "Metadata", resources: [{ group: "", resources: ["pods/exec", "pods/attach", "pods/portforward"] }] },
    { level: "Metadata", verbs: ["create", "update", "patch", "delete", "deletecollection"] },
  ],
};

export interface AuditLogOptions {
  readonly folder: string;
  /** The file's name without its extension: each API server has its own. */
  readonly name: string;
  readonly maxBytes?: number;
  readonly log: (line: string) => void;
}

/**
 * Ships the lines of an audit log to `<folder>/<name>.log`. A full file is rotated to `<name>-<time>.log`, as
 * kube-apiserver does it, and the one before it is deleted.
 */
export function openAuditLog({ folder, name, maxBytes = 5_000_000, log }: AuditLogOptions): (line: string) => void {
  const path = join(folder, `${name}.log`);
  let sizeBytes = statSync(path, { throwIfNoEntry: false })?.size ?? 0;
  return (line) => {
    try {
      if (sizeBytes > 0 && sizeBytes + line.length >= maxBytes) {
        for (const file of readdirSync(folder)) if (file.startsWith(`${name}-`)) rmSync(join(folder, file));
        renameSync(path, join(folder, `${name}-${new Date().toISOString().replaceAll(":", "-")}.log`));
        sizeBytes = 0;
      }
      // Synchronous: lines are few, and a buffered one would be lost with the machine.
      appendFileSync(path, `${line}\n`, { mode: 0o600 });
      sizeBytes += line.length + 1;
    } catch (error) {
      log(`the audit log can't be written: ${String(error)}`);
    }
  };
}
