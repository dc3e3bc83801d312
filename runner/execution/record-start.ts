import type { Revision } from "../core/index.ts";
import { maskSecrets, recordedDrill } from "../environment/index.ts";
import { journalVersion, judgingRules, type Approval, type DrillOrigin, type RunBy } from "../journal/index.ts";
import type { Kinds } from "../kinds/index.ts";
import type { Prepared } from "../planning/index.ts";
import type { World } from "../platform/index.ts";
import { noteFact, traitsToRecord, type Recording } from "./record.ts";

export interface RunStart extends Prepared, Recording {
  readonly source: string;
  readonly world: World;
  readonly kinds: Kinds;
  readonly seed: number;
  readonly id: string;
  readonly versions: { readonly firedrill: string; readonly node: string };
  readonly command: string;
  /** From `whichPlatform`. */
  readonly platform?: Readonly<Record<string, string>> | undefined;
  readonly by?: RunBy | undefined;
  readonly drillFile?: DrillOrigin | undefined;
  readonly campaign?: string | undefined;
  readonly revisions?: Readonly<Record<string, Revision>> | undefined;
  readonly previous?: string | undefined;
  readonly hasNoObjective?: boolean | undefined;
}

/** Writes the first entries of a journal: what is run, by whom, and its plan. */
export function recordStart({
  journal,
  words,
  scenario,
  source,
  world,
  seed,
  id,
  versions,
  command,
  platform,
  by,
  kinds,
  drillFile,
  campaign,
  revisions = {},
  previous,
  plan,
  planHash,
  expects = [],
  counterparts = [],
  approval,
  warnings = [],
  caveats = [],
  unverified = [],
  allowProtected,
  requiresRequests,
  whyNoRequests,
  hasNoObjective,
}: RunStart): void {
  journal.append("run.started", {
    version: journalVersion,
    rules: judgingRules,
    run: id,
    ...versions,
    command,
    seed,
    scenario: recordedDrill(scenario, kinds),
    kinds: traitsToRecord(scenario, world.environment, kinds),
    source,
    environment: maskSecrets(world.environment),
    ...(allowProtected === undefined ? {} : { allowProtected }),
    ...(unverified.length === 0 ? {} : { unverified: unverified.map(({ says }) => says) }),
    ...(requiresRequests && { requiresRequests }),
    ...(whyNoRequests !== undefined && { whyNoRequests }),
    ...(hasNoObjective && { hasNoObjective }),
    ...(platform && { platform }),
    ...(by && { by }),
    ...(previous !== undefined && { previous }),
    ...(campaign !== undefined && { campaign }),
    ...(Object.keys(revisions).length > 0 && { revisions }),
    ...(drillFile && { drill: drillFile }),
    planHash,
    ...(approval && { approval: recorded(approval) }),
  });
  if (allowProtected !== undefined) noteFact({ journal, words }, { code: "protected", environment: allowProtected });
  journal.append("plan", {
    plan,
    ...(expects.length > 0 && { expects }),
    ...(counterparts.length > 0 && { counterparts }),
  });
  for (const text of warnings)
    noteFact({ journal, words }, { code: "warning", text, ...(caveats.includes(text) && { isCaveat: true }) });
}

/** The approval without the details that only the guard needed. */
function recorded({ by, at, hash, key, verified, cosigner }: Approval): Approval {
  return {
    by,
    at,
    hash,
    ...(key === undefined ? {} : { key }),
    verified,
    ...(cosigner && { cosigner: { by: cosigner.by, at: cosigner.at, key: cosigner.key } }),
  };
}
