// The locks that need a server are in test/e2e/lock-*.test.ts.
import { describeLock } from "../runner/recovery/lock/any-lock.ts";
import { tempFolder } from "../scratch.ts";

describeLock("on this machine", () => ({}));
describeLock("in a file", () => ({ lock: { file: `${tempFolder()}/lock` } }));
describeLock("in a folder", () => ({ store: tempFolder() }));
