import { kindOf, branches, steps, targets, type EtcdHistory } from "../etcd-history.ts";

/**
 * Negative for a placeholder: the revision of an inserted operation, of which only the range is known. A placeholder of
 * -n stands for n or a later revision of the same gap.
 */
type Revision = number;

type ConflictKind = "row" | "absent" | "outside" | "count" | "compare" | "lease" | "lease ended" | "future";

/** Why an operation can't come next, and what would have to precede it. */
export interface Conflict {
  readonly kind: ConflictKind;
  readonly item: number;
  readonly key: number;
  /** The row, comparison or lease that is at fault, depending on the kind; otherwise -1. */
  readonly row: number;
  readonly need: Need;
}

/** An operation with this effect on one of the keys, after `lo` and no later than `hi`. */
export interface Need {
  readonly effect: "none" | "put" | "delete" | "any";
  readonly keys: readonly number[];
  readonly lo: number;
  readonly hi: number;
  /** The only revision that will do; 0 if any will. */
  readonly exactly: number;
}

/** What the state has to know about the revisions that no answer claims. */
interface Revisions {
  /** Whether a put to this key could still be given this revision. */
  isVacant(revision: number, key: number): boolean;
  /** The last revision of the gap that this one is in. */
  endOfGap(revision: number): number;
}

/** An entry of the undo log starts with a key, or with one of the negative markers below. */
const entryLength = 8;
const endOfLease = -1;
const assumption = -2;

export function needOf(effect: Need["effect"], keys: readonly number[], lo = 0, hi = Infinity): Need {
  return { effect, keys, lo, hi, exactly: 0 };
}

export const nothing = needOf("none", []);

/** The revision that whatever follows this change must be later than. */
function after(revision: Revision): number {
  return revision < 0 ? -revision - 1 : revision;
}

/**
 * etcd's state, as documented: a put sets mod_revision and increments the version, or creates the key with
 * create_revision; a transaction has a single revision. Operations are applied one by one, and their responses checked
 * against it.
 */
export class EtcdState {
  readonly value: Int32Array;
  /** 0 for a missing key. */
  readonly mod: Float64Array;
  readonly create: Float64Array;
  readonly version: Int32Array;
  readonly lease: Int32Array;
  readonly ended: Uint8Array;
  /** The revision of the key's last deletion; 0 if there was none. */
  readonly gone: Float64Array;
  /** An answer has shown the key's whole state since this revision, so no earlier operation can change what follows. */
  readonly told: Float64Array;
  /** The last revision so far that an unanswered operation may have. The search keeps it up to date. */
  lastFree = 0;
  conflict: Conflict | undefined;
  /** How many comparisons with a placeholder were assumed to have the result that was wanted. */
  assumptions = 0;
  readonly #history: EtcdHistory;
  readonly #keysOfLease: readonly (readonly number[])[];
  readonly #revisions: Revisions;
  /** The undo log: eight numbers per entry. */
  #log = new Float64Array(1024);
  #logged = 0;

  constructor(history: EtcdHistory, keysOfLease: readonly (readonly number[])[], revisions: Revisions) {
    const count = history.keyCount;
    this.#history = history;
    this.#keysOfLease = keysOfLease;
    this.#revisions = revisions;
    this.value = new Int32Array(count).fill(-1);
    this.mod = new Float64Array(count);
    this.create = new Float64Array(count);
    this.version = new Int32Array(count);
    this.lease = new Int32Array(count).fill(-1);
    this.ended = new Uint8Array(history.leases.texts.length);
    this.gone = new Float64Array(count);
    this.told = new Float64Array(count);
  }

  get mark(): number {
    return this.#logged;
  }

  rewind(mark: number): void {
    const log = this.#log;
    while (this.#logged > mark) {
      const at = (this.#logged -= entryLength);
      const key = log[at]!;
      if (key >= 0) {
        this.value[key] = log[at + 1]!;
        this.mod[key] = log[at + 2]!;
        this.create[key] = log[at + 3]!;
        this.version[key] = log[at + 4]!;
        this.lease[key] = log[at + 5]!;
        this.gone[key] = log[at + 6]!;
        this.told[key] = log[at + 7]!;
      } else if (key === endOfLease) this.ended[log[at + 1]!] = 0;
      else this.assumptions -= 1;
    }
  }

  /** Applies an answered operation if its response is right; if not, `conflict` says why. */
  check(item: number): boolean {
    const history = this.#history;
    if (!this.#compares(item, history.succeeded.data[item] === 1)) return false;
    if (history.kind.data[item] === kindOf.revoke) return this.#revoked(item);
    const revision = history.revision.data[item]!;
    const stepTo = history.stepFrom.data[item + 1]!;
    for (let step = history.stepFrom.data[item]!; step < stepTo; step += 1) {
      const kind = history.stepKind.data[step];
      if (kind === steps.put) {
        if (!this.#put(item, step, revision)) return false;
      } else if (kind === steps.read) {
        if (!this.#read(item, step)) return false;
      } else if (!this.#deleted(item, step, revision)) return false;
    }
    return true;
  }

  /**
   * Applies an unanswered operation, or the end of a lease, if it can take effect here; if not, `conflict` says why.
   *
   * @param branch the branch that a transaction has to take; `plain` leaves that to its comparisons
   */
  take(item: number, branch: number, revision: Revision): boolean {
    const history = this.#history;
    if (item >= history.length) {
      this.#endLease(item - history.length, revision);
      return true;
    }
    if (branch !== branches.plain && !this.#compares(item, branch === branches.success)) return false;
    const taken = branch || (this.#compares(item, true) ? branches.success : branches.failure);
    for (let step = history.stepFrom.data[item]!; step < history.stepFrom.data[item + 1]!; step += 1) {
      const own = history.stepBranch.data[step];
      if (own !== branches.plain && own !== taken) continue;
      if (history.stepKind.data[step] === steps.put) {
        if (!this.#put(item, step, revision)) return false;
      } else {
        for (let key = history.stepLo.data[step]!; key < history.stepHi.data[step]!; key += 1)
          if (this.mod[key] !== 0) this.#remove(key, revision);
      }
    }
    return true;
  }

  #endLease(lease: number, revision: Revision): void {
    if (this.ended[lease] === 1) return;
    for (const key of this.#keysOfLease[lease]!) if (this.lease[key] === lease) this.#remove(key, revision);
    this.#rememberOther(endOfLease, lease);
    this.ended[lease] = 1;
  }

  #put(item: number, step: number, revision: Revision): boolean {
    const key = this.#history.stepLo.data[step]!;
    const lease = this.#history.stepLease.data[step]!;
    if (lease >= 0 && this.ended[lease] === 1) return this.#fails("lease ended", item, key, lease, nothing);
    this.#remember(key);
    if (this.mod[key] === 0) {
      this.create[key] = revision;
      this.version[key] = 1;
    } else this.version[key]! += 1;
    this.value[key] = this.#history.stepValue.data[step]!;
    this.mod[key] = revision;
    this.lease[key] = lease;
    return true;
  }

  #remove(key: number, revision: Revision): void {
    this.#remember(key);
    this.gone[key] = revision;
    this.value[key] = -1;
    this.mod[key] = 0;
    this.create[key] = 0;
    this.version[key] = 0;
    this.lease[key] = -1;
  }

  #tell(key: number): void {
    if (this.told[key] === this.lastFree) return;
    this.#remember(key);
    this.told[key] = this.lastFree;
  }

  #remember(key: number): void {
    if (this.#logged + entryLength > this.#log.length) this.#growLog();
    const log = this.#log;
    const at = this.#logged;
    log[at] = key;
    log[at + 1] = this.value[key]!;
    log[at + 2] = this.mod[key]!;
    log[at + 3] = this.create[key]!;
    log[at + 4] = this.version[key]!;
    log[at + 5] = this.lease[key]!;
    log[at + 6] = this.gone[key]!;
    log[at + 7] = this.told[key]!;
    this.#logged = at + entryLength;
  }

  #rememberOther(what: number, value: number): void {
    if (this.#logged + entryLength > this.#log.length) this.#growLog();
    this.#log[this.#logged] = what;
    this.#log[this.#logged + 1] = value;
    this.#logged += entryLength;
  }

  #growLog(): void {
    const grown = new Float64Array(this.#log.length * 2);
    grown.set(this.#log);
    this.#log = grown;
  }

  #read(item: number, step: number): boolean {
    const history = this.#history;
    let row = history.rowFrom.data[step]!;
    const rowTo = history.rowFrom.data[step + 1]!;
    const lo = history.stepLo.data[step]!;
    // A truncated answer says nothing about keys after its last row.
    const end =
      history.stepMore.data[step] === 0
        ? history.stepHi.data[step]!
        : row === rowTo
          ? lo
          : history.rowKey.data[rowTo - 1]! + 1;
    for (let key = lo; key < end; key += 1) {
      if (row < rowTo && history.rowKey.data[row] === key) {
        const need = this.#needForRow(key, row);
        if (need) return this.#fails("row", item, key, row, need);
        if (history.rowCreate.data[row]! > 0 && history.rowVersion.data[row]! > 0) this.#tell(key);
        row += 1;
      } else if (this.mod[key] === 0) this.#tell(key);
      else return this.#fails("absent", item, key, -1, this.#deletionOf(key));
    }
    if (row < rowTo) return this.#fails("outside", item, history.rowKey.data[row]!, row, nothing);
    return true;
  }

  /** Undefined if the row is right. Not every tool reports a key's create_revision, version and lease. */
  #needForRow(key: number, row: number): Need | undefined {
    const history = this.#history;
    const mod = history.rowMod.data[row]!;
    const create = history.rowCreate.data[row]!;
    const version = history.rowVersion.data[row]!;
    const lease = history.rowLease.data[row]!;
    // Every write whose value was read has its place already, so no insertion can supply it.
    if (this.mod[key] !== mod || this.value[key] !== history.rowValue.data[row]) return nothing;
    if (lease >= 0 && lease !== this.lease[key]) return nothing;
    if (create !== 0 && create !== this.create[key])
      return this.#putAt(key, create) ?? needOf("delete", [key], after(this.create[key]!), create - 1);
    if (version === 0 || version === this.version[key]) return undefined;
    if (create === 0) return needOf("any", [key], 0, mod - 1);
    return version > this.version[key]! ? needOf("put", [key], create, mod - 1) : nothing;
  }

  #deletionOf(key: number): Need {
    return needOf("delete", [key], after(this.mod[key]!));
  }

  #putAt(key: number, revision: number): Need | undefined {
    if (!this.#revisions.isVacant(revision, key)) return undefined;
    return { ...needOf("put", [key], revision - 1, revision), exactly: revision };
  }

  #deleted(item: number, step: number, revision: number): boolean {
    const history = this.#history;
    const lo = history.stepLo.data[step]!;
    const end = history.stepHi.data[step]!;
    const told = history.stepCount.data[step]!;
    let count = 0;
    for (let key = lo; key < end; key += 1) if (this.mod[key] !== 0) count += 1;
    if (count !== told) {
      const keys = Array.from({ length: end - lo }, (_, index) => lo + index);
      return this.#fails("count", item, lo, -1, needOf(told > count ? "put" : "delete", keys));
    }
    for (let key = lo; key < end; key += 1) {
      if (this.mod[key] !== 0) this.#remove(key, revision);
      this.#tell(key);
    }
    return true;
  }

  #compares(item: number, succeeded: boolean): boolean {
    const history = this.#history;
    const from = history.compareFrom.data[item]!;
    const to = history.compareFrom.data[item + 1]!;
    for (let compare = from; compare < to; compare += 1) {
      if (this.#holds(compare, succeeded)) continue;
      if (!succeeded) return true;
      return this.#fails("compare", item, history.compareKey.data[compare]!, compare, this.#changeFor(compare, true));
    }
    if (succeeded || from === to) return true;
    const keys = [...history.compareKey.data.subarray(from, to)];
    const need = keys.length === 1 ? this.#changeFor(from, false) : needOf("any", keys);
    return this.#fails("compare", item, keys[0]!, from, need);
  }

  /** What would have to happen to a key so that a comparison has this result. */
  #changeFor(compare: number, wanted: boolean): Need {
    const history = this.#history;
    const key = history.compareKey.data[compare]!;
    const target = targets[history.compareTarget.data[compare]!]!;
    const relation = history.compareRelation.data[compare]!;
    const operand = history.compareOperand.data[compare]!;
    const last = Math.max(after(this.mod[key]!), after(this.gone[key]!));
    if (target === "value" || target === "lease") return needOf("any", [key], last);
    if (operand === 0 && relation !== 2) return needOf((relation === 0) === wanted ? "delete" : "put", [key], last);
    if (target === "version") return needOf("any", [key]);
    if (relation !== (wanted ? 0 : 1)) return needOf("any", [key], target === "mod" ? last : 0);
    return this.#putAt(key, operand) ?? (target === "mod" ? nothing : needOf("delete", [key], 0, operand - 1));
  }

  /** @param wanted the result that is assumed if it depends on the exact revision behind a placeholder */
  #holds(compare: number, wanted: boolean): boolean {
    const history = this.#history;
    const key = history.compareKey.data[compare]!;
    const operand = history.compareOperand.data[compare]!;
    const target = targets[history.compareTarget.data[compare]!]!;
    const relation = history.compareRelation.data[compare]!;
    // In etcd, any value comparison on a missing key fails.
    if (target === "value" && this.mod[key] === 0) return false;
    let held = this[target][key]!;
    if ((target === "create" || target === "mod") && held < 0) {
      held = -held;
      if (held <= operand && operand <= this.#revisions.endOfGap(held)) {
        // Equality isn't assumed: the conflict makes the search give the operation that very revision.
        if (relation === (wanted ? 0 : 1)) return !wanted;
        this.#rememberOther(assumption, 0);
        this.assumptions += 1;
        return wanted;
      }
    }
    if (relation === 0) return held === operand;
    if (relation === 1) return held !== operand;
    return relation === 2 ? held < operand : held > operand;
  }

  #revoked(item: number): boolean {
    const lease = this.#history.lease.data[item]!;
    for (const key of this.#keysOfLease[lease]!)
      if (this.lease[key] === lease)
        return this.#fails("lease", item, key, -1, needOf("any", [key], after(this.mod[key]!)));
    return true;
  }

  #fails(kind: ConflictKind, item: number, key: number, row: number, need: Need): false {
    this.conflict = { kind, item, key, row, need };
    return false;
  }
}
