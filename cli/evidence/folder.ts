import { constants } from "node:fs";
import { existsSync } from "node:fs";
import { mkdir, open, readdir, rm, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import type { Readable } from "node:stream";
import { evidencePage } from "../../reports/evidence/page.ts";
import { findingsCsv, testsCsv } from "../../reports/evidence/tables.ts";
import type { Evidence } from "../../runner/campaigns/index.ts";
import {
  ExpectedError,
  hasCode,
  messageOf,
  privateFile,
  privateFolder,
  signWithSsh,
  writeRecord,
} from "../../runner/core/index.ts";
import { fileHash } from "../../runner/journal/index.ts";
import { mask } from "../terminal/output.ts";

const sumsFile = "SHA256SUMS";

/** The auditor's folder while it is being written. Only its owner can read it. */
export class EvidenceFolder {
  readonly path: string;
  readonly #runs = new Map<string, string>();
  readonly #files: string[] = [];

  private constructor(path: string) {
    this.path = path;
  }

  /** @throws ExpectedError if it exists: evidence must not change once it is handed over */
  static async create(path: string): Promise<EvidenceFolder> {
    try {
      await mkdir(dirname(path), privateFolder);
      await mkdir(path, { mode: privateFolder.mode });
    } catch (error) {
      const isThere = hasCode(error, "EEXIST") && existsSync(path);
      throw new ExpectedError(
        isThere
          ? `${path} already exists, and evidence is never overwritten; name another folder with --out`
          : `${path} can't be created: ${messageOf(error)}`,
        undefined,
        { cause: error },
      );
    }
    return new EvidenceFolder(path);
  }

  /** Adds the report of a run or game day, and copies the wanted files from its folder. */
  async add(source: string, run: string, report: string, isWanted: (file: string) => boolean): Promise<void> {
    // Its name comes from a journal, which may be anybody's.
    const folder = `runs/${run.replaceAll(/[^\w.-]/g, "_").replace(/^\.+/, "_")}`;
    this.#runs.set(run, folder);
    await mkdir(join(this.path, folder), privateFolder);
    await this.#write(`${folder}/report.html`, report);
    for (const entry of await readdir(source, { withFileTypes: true })) {
      // A link may lead to anything that this user can read, and may be put there at any moment.
      if (!entry.isFile() || !isWanted(entry.name)) continue;
      const file = await open(join(source, entry.name), constants.O_RDONLY | (constants.O_NOFOLLOW ?? 0));
      await this.#write(`${folder}/${entry.name}`, file.createReadStream());
    }
  }

  /** @param key an SSH key that signs the hashes of all files */
  async finish(evidence: Evidence, key: string | undefined): Promise<void> {
    await this.#write(
      "evidence.html",
      evidencePage(evidence, (run) => this.#runs.get(run) ?? null),
    );
    await this.#write("evidence.json", `${JSON.stringify({ schemaVersion: 1, ...evidence }, null, 2)}\n`);
    await this.#write("tests.csv", testsCsv(evidence));
    await this.#write("findings.csv", findingsCsv(evidence));
    let sums = "";
    for (const file of this.#files.toSorted()) sums += `${await fileHash(join(this.path, file))}  ${file}\n`;
    await writeFile(join(this.path, sumsFile), sums, privateFile);
    if (key !== undefined)
      await writeFile(join(this.path, `${sumsFile}.sig`), await signWithSsh(sums, key), privateFile);
  }

  /** A partial folder would be mistaken for a complete one. */
  async remove(): Promise<void> {
    await rm(this.path, { recursive: true });
  }

  async #write(file: string, content: string | Readable): Promise<void> {
    const write = (safe: string | Readable) => writeFile(join(this.path, file), safe, privateFile);
    // A stream is a journal, which was masked as it was written, and has to keep its hashes.
    await (typeof content === "string" ? writeRecord(content, mask, write) : write(content));
    this.#files.push(file);
  }
}
