import * as fc from "fast-check";

// Property tests try the same cases in every run, so that a failure belongs to a commit. `SEED` chooses other cases.
fc.configureGlobal({ seed: Number(process.env["SEED"] ?? 1) });
