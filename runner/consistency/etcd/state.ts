import { kindOf, branches, steps, targets, type EtcdHistory } from "../etcd-history.ts";

/**
 * Negative for a placeholder: the revision of an operation that was inserted between others, and isn't known yet.
 */
type Revision = number;

type ConflictKind =
  | "row"
  | "absent"
  | "outside"
  | "count"
  | "compare"
  | "lease"
  | "no effect"
  | "lease ended"
  | "future";

/** Why an operation can't come next, and what would have to precede it. */
export interface Conflict {
  readonly kind: ConflictKind;
  /** The operation's number, or, from the history's length on, the end of a lease. */
  readonly item: number;
  readonly key: number;
  readonly row: number;
  readonly step: number;
  readonly need: Need;
}

/** An operation with this effect on one of the keys, after `lo` and before `hi` (or at `hi`, for a read). */
export interface Need {
  readonly effect: "none" | "put" | "delete" | "any";
  readonly keys: readonly number[];
  readonly lo: Revision;
  readonly hi: Revision;
  /** The only revision that will do; 0 if any will. */
  readonly exactly: Revision;
}

/** An entry of the undo log starts with a key, or with one of the negative markers below. */
const entryLength = 8;
const endOfLease = -1;
const newPin = -2;

function needOf(effect: Need["effect"], keys: readonly number[], lo: Revision, hi: Revision, exactly = 0): Need {
  return { effect, keys, lo, hi, exactly };
}

export const nothing = needOf("none", [], 0, 0);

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
  /** Responses account for all changes up to this revision: nothing can be inserted earlier in this life of the key. */
  readonly told: Float64Array;
  /** 0 for keys that are left out. */
  readonly active: Uint8Array;
  /** The real revisions of placeholders, once known. */
  readonly pins = new Map<Revision, Revision>();
  conflict: Conflict | undefined;
  /** A comparison involved a placeholder, so its result was one of several possible ones. */
  undecided = false;
  readonly #history: EtcdHistory;
  readonly #keysOfLease: readonly (readonly number[])[];
  readonly #isOccupied: (revision: Revision) => boolean;
  /** The undo log: eight numbers per entry. */
  #log = new Float64Array(1024);
  #logged = 0;
  #searching = false;

  /** @param isOccupied whether another operation is known to have this revision */
  constructor(
    history: EtcdHistory,
    keysOfLease: readonly (readonly number[])[],
    active: Uint8Array,
    isOccupied: (revision: Revision) => boolean,
  ) {
    this.#isOccupied = isOccupied;
    const count = history.keyCount;
    this.#history = history;
    this.#keysOfLease = keysOfLease;
    this.value = new Int32Array(count).fill(-1);
    this.mod = new Float64Array(count);
    this.create = new Float64Array(count);
    this.version = new Int32Array(count);
    this.lease = new Int32Array(count).fill(-1);
    this.ended = new Uint8Array(history.leases.texts.length);
    this.gone = new Float64Array(count);
    this.told = new Float64Array(count);
    this.active = active;
  }

  /** Commits the changes so far; later ones can be rewound. */
  settle(): void {
    this.#logged = 0;
  }

  /** As {@link settle}, and from now on tracks `told`. */
  search(): void {
    this.settle();
    this.#searching = true;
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
      else this.pins.delete(log[at + 1]!);
    }
  }

  /**
   * Applies an answered operation if its response is right; if not, `conflict` says why.
   *
   * @param at the revision of the state that it reports; for a write, its own
   */
  check(item: number, at: Revision): boolean {
    const history = this.#history;
    const hi = history.raises.data[item] === 1 ? at - 1 : at;
    const compareTo = history.compareFrom.data[item + 1]!;
    const compareFrom = history.compareFrom.data[item]!;
    if (compareTo > compareFrom && !this.#compares(item, compareFrom, compareTo, hi)) return false;
    if (history.kind.data[item] === kindOf.revoke) return this.#revoked(item, hi);
    const stepTo = history.stepFrom.data[item + 1]!;
    for (let step = history.stepFrom.data[item]!; step < stepTo; step += 1) {
      const kind = history.stepKind.data[step];
      if (kind === steps.put) {
        const key = history.stepLo.data[step]!;
        if (this.active[key] === 0) continue;
        const lease = history.stepLease.data[step]!;
        if (lease >= 0 && this.ended[lease] === 1) return this.#fails("lease ended", item, key, -1, step, nothing);
        this.#put(key, history.stepValue.data[step]!, lease, at);
      } else if (kind === steps.read) {
        if (!this.#read(item, step, hi)) return false;
      } else if (!this.#deleted(item, step, hi)) return false;
    }
    return true;
  }

  /** Applies an unanswered operation, and returns whether it changed anything. */
  take(item: number, revision: Revision): boolean {
    const history = this.#history;
    let changed = false;
    if (item >= history.length) {
      const lease = item - history.length;
      for (const key of this.#keysOfLease[lease]!) {
        if (this.active[key] === 1 && this.mod[key] !== 0 && this.lease[key] === lease) {
          this.#remove(key, revision);
          changed = true;
        }
      }
      this.#rememberOther(endOfLease, lease);
      this.ended[lease] = 1;
      return changed;
    }
    let branch: number = branches.success;
    for (let compare = history.compareFrom.data[item]!; compare < history.compareFrom.data[item + 1]!; compare += 1) {
      if (!this.#holds(compare, undefined)) branch = branches.failure;
    }
    const stepTo = history.stepFrom.data[item + 1]!;
    const stepFrom = history.stepFrom.data[item]!;
    for (let step = stepFrom; step < stepTo; step += 1) {
      const lease = history.stepLease.data[step]!;
      if (this.#isTaken(step, branch) && lease >= 0 && this.ended[lease] === 1) return false;
    }
    for (let step = stepFrom; step < stepTo; step += 1) {
      if (!this.#isTaken(step, branch)) continue;
      const lo = history.stepLo.data[step]!;
      if (history.stepKind.data[step] === steps.put) {
        if (this.active[lo] === 0) continue;
        this.#put(lo, history.stepValue.data[step]!, history.stepLease.data[step]!, revision);
        changed = true;
      } else {
        for (let key = lo; key < history.stepHi.data[step]!; key += 1) {
          if (this.active[key] === 0 || this.mod[key] === 0) continue;
          this.#remove(key, revision);
          changed = true;
        }
      }
    }
    return changed;
  }

  /** A settled operation that changes nothing where it was seen to. */
  hadNoEffect(item: number, key: number, keys: readonly number[], at: Revision): void {
    this.#fails("no effect", item, key, -1, -1, needOf("any", keys, 0, at - 1));
  }

  #isTaken(step: number, branch: number): boolean {
    const own = this.#history.stepBranch.data[step];
    return own === branches.plain || own === branch;
  }

  #put(key: number, value: number, lease: number, revision: Revision): void {
    this.#remember(key);
    if (this.mod[key] === 0) {
      this.create[key] = revision;
      this.version[key] = 1;
    } else this.version[key]! += 1;
    this.value[key] = value;
    this.mod[key] = revision;
    this.lease[key] = lease;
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

  #read(item: number, step: number, hi: Revision): boolean {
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
      const has = row < rowTo && history.rowKey.data[row] === key;
      if (this.active[key] === 1) {
        if (has) {
          if (!this.#isRow(item, key, row, step, hi)) return false;
        } else if (this.mod[key] !== 0) {
          return this.#fails("absent", item, key, -1, step, needOf("delete", [key], this.mod[key]!, hi));
        }
      }
      if (has) row += 1;
    }
    if (row < rowTo) return this.#fails("outside", item, history.rowKey.data[row]!, row, step, nothing);
    return true;
  }

  #isRow(item: number, key: number, row: number, step: number, hi: Revision): boolean {
    const history = this.#history;
    const mod = history.rowMod.data[row]!;
    const create = history.rowCreate.data[row]!;
    const version = history.rowVersion.data[row]!;
    const lease = history.rowLease.data[row]!;
    if (this.mod[key] === mod && this.value[key] === history.rowValue.data[row]) {
      const created = this.pins.get(this.create[key]!) ?? this.create[key]!;
      // Not every tool reports a key's lease.
      if (lease >= 0 && lease !== this.lease[key]) return this.#fails("row", item, key, row, step, nothing);
      if (create === 0 || created === create || (created < 0 && this.#pin(created, create))) {
        if (version === 0 || this.version[key] === version) {
          if (this.#searching && version > 0 && create > 0) {
            this.#remember(key);
            this.told[key] = hi;
          }
          return true;
        }
        const lo = Math.max(create, this.told[key]!);
        const need: Need =
          version > this.version[key]! ? { effect: "put", keys: [key], lo, hi: mod - 1, exactly: 0 } : nothing;
        return this.#fails("row", item, key, row, step, need);
      }
      if (created < 0 || create > created) {
        return this.#fails("row", item, key, row, step, needOf("delete", [key], Math.max(created, 0), create - 1));
      }
      return this.#fails("row", item, key, row, step, needOf("put", [key], create - 1, create, create));
    }
    return this.#fails("row", item, key, row, step, nothing);
  }

  #deleted(item: number, step: number, hi: Revision): boolean {
    const history = this.#history;
    const lo = history.stepLo.data[step]!;
    const end = history.stepHi.data[step]!;
    const told = history.stepCount.data[step]!;
    let count = 0;
    let whole = true;
    for (let key = lo; key < end; key += 1) {
      if (this.active[key] === 0) whole = false;
      else if (this.mod[key] !== 0) {
        count += 1;
        this.#remove(key, hi + 1);
      }
    }
    if (!whole || told < 0 || count === told) return true;
    if (end - lo > 1) return this.#fails("count", item, lo, -1, step, needOf("any", range(lo, end), 0, hi));
    const effect = told > count ? "put" : "delete";
    return this.#fails(
      "count",
      item,
      lo,
      -1,
      step,
      needOf(told > 1 ? "none" : effect, [lo], Math.max(effect === "put" ? this.gone[lo]! : 0, 0), hi),
    );
  }

  #compares(item: number, from: number, to: number, hi: Revision): boolean {
    const history = this.#history;
    const succeeded = history.succeeded.data[item] === 1;
    let failed = -1;
    for (let compare = from; compare < to; compare += 1) {
      if (this.active[history.compareKey.data[compare]!] === 0) {
        if (succeeded) continue;
        // One of those that are left out may be the one that failed.
        return true;
      }
      if (!this.#holds(compare, succeeded)) {
        if (!succeeded) return true;
        failed = compare;
        break;
      }
    }
    if (succeeded && failed < 0) return true;
    if (to - from === 1)
      return this.#fails(
        "compare",
        item,
        history.compareKey.data[from]!,
        from,
        -1,
        this.#changeFor(from, succeeded, hi),
      );
    const keys = succeeded ? [history.compareKey.data[failed]!] : [...history.compareKey.data.subarray(from, to)];
    return this.#fails("compare", item, keys[0]!, succeeded ? failed : from, -1, needOf("any", keys, 0, hi));
  }

  /** What would have to happen to a key so that a comparison comes out as it did. */
  #changeFor(compare: number, succeeded: boolean, hi: Revision): Need {
    const history = this.#history;
    const key = history.compareKey.data[compare]!;
    const target = targets[history.compareTarget.data[compare]!]!;
    const last = Math.max(this.mod[key]!, this.gone[key]!, 0);
    const isNumber = target === "version" || target === "create" || target === "mod";
    if (isNumber && history.compareOperand.data[compare] === 0 && history.compareRelation.data[compare] !== 2) {
      const wantsAbsent = (history.compareRelation.data[compare] === 0) === succeeded;
      return needOf(wantsAbsent ? "delete" : "put", [key], last, hi);
    }
    return needOf("any", [key], target === "version" || target === "create" ? 0 : last, hi);
  }

  /** @param wanted the result in the response, if any: an unknown revision can be chosen to match it */
  #holds(compare: number, wanted: boolean | undefined): boolean {
    const history = this.#history;
    const key = history.compareKey.data[compare]!;
    const operand = history.compareOperand.data[compare]!;
    const target = targets[history.compareTarget.data[compare]!]!;
    const relation = history.compareRelation.data[compare]!;
    const absent = this.mod[key] === 0;
    let held: number;
    if (target === "value") {
      // In etcd, any value comparison on a missing key fails.
      if (absent) return false;
      held = this.value[key]!;
    } else held = this[target][key]!;
    if ((target === "create" || target === "mod") && held < 0) {
      const pinned = this.pins.get(held);
      if (pinned === undefined) {
        if (relation === 0 && wanted === true && operand > 0) return this.#pin(held, operand);
        if (operand > 0 && (relation > 1 || !this.#isOccupied(operand))) this.undecided = true;
        return operand === 0 ? relation === 1 || relation === 3 : relation === 1 || (relation > 1 && wanted === true);
      }
      held = pinned;
    }
    if (relation === 0) return held === operand;
    if (relation === 1) return held !== operand;
    return relation === 2 ? held < operand : held > operand;
  }

  #pin(symbol: Revision, revision: Revision): boolean {
    const pinned = this.pins.get(symbol);
    if (pinned !== undefined) return pinned === revision;
    if (this.#isOccupied(revision)) return false;
    this.#rememberOther(newPin, symbol);
    this.pins.set(symbol, revision);
    return true;
  }

  #revoked(item: number, hi: Revision): boolean {
    const lease = this.#history.lease.data[item]!;
    for (const key of this.#keysOfLease[lease]!) {
      if (this.active[key] === 1 && this.mod[key] !== 0 && this.lease[key] === lease) {
        return this.#fails("lease", item, key, -1, -1, needOf("delete", [key], this.mod[key]!, hi));
      }
    }
    return true;
  }

  #fails(kind: ConflictKind, item: number, key: number, row: number, step: number, need: Need): false {
    this.conflict = { kind, item, key, row, step, need };
    return false;
  }
}

function range(lo: number, hi: number): number[] {
  return Array.from({ length: hi - lo }, (_, index) => lo + index);
}
