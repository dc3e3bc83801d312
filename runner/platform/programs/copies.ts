// The pinned files have credentials. So they are only in the private runtime folder, and only while they are needed.
import { mkdirSync, mkdtempSync, readdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import {
  ExpectedError,
  hashOf,
  isProcessAlive,
  ownFolder,
  privateFolder,
  replaceFile,
  thisMachine,
} from "../../core/index.ts";

/** The files of one program. Each has its own, as one program may switch its context, too. */
export interface Copies {
  /** @returns the file's path */
  write(name: string, text: string): string;
  remove(): void;
}

export function loginCopies(variables: NodeJS.ProcessEnv) {
  const open = new Set<Copies>();
  let prefix: string | undefined;

  function createFolder(): string {
    const runtime = ownFolder("runtime", variables);
    if (runtime === undefined)
      throw new ExpectedError("there is no private folder on this machine; set one with FIREDRILL_RUNTIME_DIR");
    const parent = join(runtime, "logins");
    mkdirSync(parent, privateFolder);
    if (prefix === undefined) {
      // A process id only means something in its own namespace.
      const machine = hashOf(thisMachine().pidNamespace ?? "").slice(0, 8);
      for (const name of readdirSync(parent)) {
        const [owner, pid] = name.split("-");
        if (owner === machine && !isProcessAlive(Number(pid), undefined)) removeFolder(join(parent, name));
      }
      prefix = `${machine}-${process.pid}-`;
    }
    return mkdtempSync(join(parent, prefix));
  }

  return {
    /** Creates no folder until a file is written. */
    create(): Copies {
      let folder: string | undefined;
      const written = new Map<string, string>();
      const copies: Copies = {
        write(name, text) {
          const path = join((folder ??= createFolder()), name);
          if (written.get(name) !== text) replaceFile(path, text);
          written.set(name, text);
          return path;
        },
        remove() {
          if (open.delete(copies) && folder !== undefined) removeFolder(folder);
        },
      };
      open.add(copies);
      return copies;
    },
    removeAll(): void {
      for (const copies of open) copies.remove();
    },
  };
}

function removeFolder(folder: string): void {
  rmSync(folder, { recursive: true, force: true });
}
