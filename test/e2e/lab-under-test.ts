import { accountOf } from "./account.ts";
import { RunsFolder } from "./firedrill.ts";
import { sharedLab } from "./shared-lab.ts";

interface LabUnderTest {
  readonly lab: string;
  /** Removed after the test. */
  readonly runs: RunsFolder;
  /** The account as it was when the test began. */
  readonly before: unknown;
}

/**
 * Call in a `describe`: each test starts with a healthy lab, and leaves no runs behind.
 *
 * @param lend the lab without Kubernetes by default
 */
export function eachInLab(begin: (test: LabUnderTest) => void, lend: () => Promise<string> = sharedLab): void {
  let runs: RunsFolder | undefined;
  beforeEach(async () => {
    const lab = await lend();
    runs = new RunsFolder();
    begin({ lab, runs, before: await accountOf(lab) });
  });
  afterEach(() => runs?.remove());
}
