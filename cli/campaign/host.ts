/** Connects the campaign engine to real platforms, processes and receivers. */
import { howToRecover } from "../../reports/words/left-runs.ts";
import { campaignWords } from "../../reports/words/gate.ts";
import type { CampaignHost, DrillCall, HealthProblem } from "../../runner/campaigns/index.ts";
import { exitCodes, ExpectedError, messageOf, realClock } from "../../runner/core/index.ts";
import { approvalRule, type Environment } from "../../runner/environment/index.ts";
import { loadKinds } from "../../runner/kinds/index.ts";
import type { Notice } from "../../runner/notifying/index.ts";
import { pinDestination } from "../../runner/platform/index.ts";
import { leftRuns } from "../../runner/recovery/index.ts";
import { activeSnapshot } from "../../scenarios/config-snapshot.ts";
import type { Scenario } from "../../scenarios/schema.ts";
import { approvalState } from "../approval/approval-state.ts";
import { chooseDrill } from "../drills/drill.ts";
import { steppedInto } from "../inside.ts";
import { lockForCampaign, type CampaignName } from "../platform/campaign.ts";
import { healthCheck } from "../platform/health.ts";
import { sendNotice } from "../platform/notify.ts";
import { drillWords, platformWords, type NamedPlatform } from "../terminal/arguments.ts";
import { mask, warn, warnOnce } from "../terminal/output.ts";
import { thisProgram } from "../terminal/processes.ts";
import { processLauncher, query, type ProcessSetup } from "./launcher.ts";

export interface Platform {
  readonly environment: Environment;
  readonly flags: readonly string[];
}

/** Keyed by the drills' environment names; null is the one from the command line. */
export type Platforms = ReadonlyMap<string | null, Platform>;

export function onePlatform(environment: Environment, named: NamedPlatform): Platforms {
  return new Map([[null, { environment, flags: platformWords(named) }]]);
}

interface HostInput extends CampaignName {
  readonly platforms: Platforms;
  readonly allowProtected?: string | undefined;
  /** Where the output of each run goes; by default the campaign's folder. */
  readonly logs?: string;
  /** Somebody may be there to approve a plan; otherwise only the approval of a drill counts. */
  readonly approvesPlans?: boolean;
  /** More variables for its runs. */
  readonly variables?: NodeJS.ProcessEnv;
}

export function campaignHost(input: HostInput): CampaignHost {
  const { kind, id, folder, out, platforms, allowProtected, logs = folder, variables } = input;
  const setup = {
    program: thisProgram(),
    owner: `its ${kind} ${id}`,
    variables,
    out,
    logs,
    snapshot: activeSnapshot(),
  };
  const platformOf = ({ environment = null }: DrillCall): Platform => platforms.get(environment)!;
  const wordsOf = (call: DrillCall): string[] => drillWords(call, platformOf(call).flags, allowProtected);
  const scenarioOf = async (call: DrillCall): Promise<Scenario> => {
    const { environment } = platformOf(call);
    const options = { set: call.set, variantFor: environment };
    // An approval is for the workload that the drill's parameters lead to.
    const where = approvalRule(environment) && environment;
    return (await chooseDrill(call.drill, await loadKinds(environment), options, where)).scenario;
  };
  return {
    clock: realClock,
    environments: new Map([...platforms].map(([key, { environment }]) => [key, environment])),
    async lock(environment, wait) {
      for (const platform of platforms.values()) await pinDestination(platform.environment, process.env);
      return lockForCampaign(input, environment, wait);
    },
    ...processLauncher({ ...setup, wordsOf, scenarioOf }),
    async approval(drill) {
      const { environment, flags: platform } = platformOf(drill);
      const planHash = input.approvesPlans ? drill.plan : undefined;
      const scenario = await scenarioOf(drill);
      return approvalState({ scenario, environment, planHash, drill, platform, allowProtected, out });
    },
    checkHealth: (key, signal) => checkHealth(platforms.get(key)!, setup, signal),
    leftovers: async (key) => (await leftRuns(out, platforms.get(key)!.environment)).map(howToRecover),
    notify(request, stop) {
      const { name: drill, label: title, seed = 0 } = request;
      const says = campaignWords.humanNeeded(kind, id, stop);
      return notifyAbort(platformOf(request).environment, `${id}/unhealthy`, { id, drill, title, seed }, says, warn);
    },
  };
}

/** Tells the environment's receivers that a campaign didn't run as planned. */
export async function notifyAbort(
  environment: Environment,
  id: string,
  about: Pick<Notice["run"], "id" | "drill" | "title" | "seed">,
  says: string,
  onFailure: (text: string) => void,
): Promise<void> {
  const at = new Date(realClock.wall()).toISOString();
  const notice = { id, about: "abort" as const, at, run: { ...about, environment: environment.name }, says };
  for (const failure of await sendNotice(notice, environment)) onFailure(failure);
}

async function checkHealth(
  { environment, flags }: Platform,
  setup: ProcessSetup,
  stop: AbortSignal,
): ReturnType<CampaignHost["checkHealth"]> {
  // Only a process of its own can enter a lab's network.
  if (environment.enter && steppedInto() === undefined) {
    const { exitCode, printed, error } = await query(setup, ["status", "--health", ...flags], stop);
    if (printed && (exitCode === exitCodes.held || exitCode === exitCodes.inconclusive))
      return printed as { problems: HealthProblem[]; unchecked: string[] };
    throw new ExpectedError(error);
  }
  // What it finds goes into the campaign's files, and may quote a server.
  try {
    const { problems, unchecked, inventory } = await healthCheck(environment, { out: setup.out, stop, warn: warnOnce });
    return { ...mask.data({ problems, unchecked }), inventory };
  } catch (error) {
    throw new ExpectedError(mask.text(messageOf(error)));
  }
}
