import { time, type Draw } from '../../core/index.ts';
import type { FaultContext, InjectContext } from '../../kinds/index.ts';
import type { Chosen, FisExperiment } from '../../platform/index.ts';
import { lookUntilFound, onceVisible, waitUntil } from '../../recovery/index.ts';
import { whyRefused } from './fis-template.ts';

/** How long FIS may take to choose and to begin, and to end what it has begun. */
export const beginsWithinMs = 2 * 60_000;
export const endsWithinMs = 5 * 60_000;
const lookAgainMs = 1_000;

const notBegun: readonly string[] = ['pending', 'initiating'];
const over: readonly string[] = ['completed', 'stopped', 'failed', 'cancelled'];

type State = FisExperiment['state'];

function said({ status, reason }: State): string {
  return `${status}${reason ? ` (${reason})` : ''}`;
}

/**
 * Waits until an experiment has begun.
 *
 * @returns the instances that it has chosen
 * @throws Error when it has ended before, or hits what was not counted
 */
export async function whenChosen(id: string, draws: readonly Draw[], context: InjectContext): Promise<readonly Chosen[]> {
  const { world, clock, signal } = context;
  const fis = await world.fis();
  const begun: FisExperiment[] = [];
  await waitUntil(context, beginsWithinMs, `AWS FIS has not begun experiment ${id} within ${time(beginsWithinMs)}`, async () => {
    const experiment = await onceVisible(clock, signal, () => fis.experiment(id, signal));
    return !notBegun.includes(experiment.state.status) && begun.push(experiment) > 0;
  });
  const [experiment] = begun as [FisExperiment];
  if (!['running', 'completed'].includes(experiment.state.status)) throw new Error(`AWS FIS has ended experiment ${id}: ${said(experiment.state)}`);
  // The template may have been changed since it was planned.
  const [why] = whyRefused(experiment);
  if (why !== undefined) throw new Error(`experiment ${id} is not what was planned: ${why}`);
  const chosen = await lookUntilFound(clock, signal, () => fis.chosen(id, signal));
  if (chosen.length === 0) throw new Error(`AWS FIS does not tell what experiment ${id} has chosen`);
  const stranger = chosen.find(({ target, instance }) => !draws.some(({ by, of }) => by === target && of.includes(instance)));
  if (stranger) throw new Error(`experiment ${id} has chosen ${stranger.instance}, which was not counted`);
  const more = draws.find(({ by, most }) => chosen.filter(({ target }) => target === by).length > most);
  if (more) throw new Error(`experiment ${id} has chosen more than the ${more.most} instances that were counted for ${more.by}`);
  return chosen;
}

/**
 * Stops an experiment, if it is not over, and waits until all its actions have ended.
 *
 * @returns what was done, and the ids of the instances that it may have changed
 */
export async function endExperiment(id: string, marked: readonly string[], context: FaultContext): Promise<{ readonly says: string; readonly hit: readonly string[] }> {
  const { world, clock, signal } = context;
  const fis = await world.fis();
  const look = (): Promise<FisExperiment> => onceVisible(clock, signal, () => fis.experiment(id, signal));
  let last = await look();
  const endedBefore = over.includes(last.state.status);
  if (!endedBefore && last.state.status !== 'stopping') {
    try {
      await fis.stop(id, signal);
    } catch (error) {
      // It may have ended by itself meanwhile, and can't be stopped then.
      if (!over.includes((await look()).state.status)) throw error;
    }
  }
  await waitUntil(context, endsWithinMs, `experiment ${id} is to be stopped, and AWS FIS has not ended its actions`, async () => {
    last = await look();
    return over.includes(last.state.status);
  });
  const chosen = (await fis.chosen(id, signal)).map(({ instance }) => instance);
  const hasActed = Object.values(last.actions).some(({ startTime }) => startTime != null);
  return { says: endedBefore ? `experiment ${id} had ended: ${said(last.state)}` : `stopped experiment ${id}`, hit: chosen.length > 0 || !hasActed ? [...new Set(chosen)] : marked };
}

/** Tells of each state of an experiment and of its actions, with the times that FIS gives, until it is over. */
export async function tellOf(id: string, { world, clock, signal, note }: Pick<FaultContext, 'world' | 'clock' | 'signal' | 'note'>): Promise<void> {
  const fis = await world.fis();
  const told = new Map<string, string>();
  const tell = (what: string, state: State, seconds?: number | null): void => {
    const text = `AWS FIS: ${what} is ${said(state)}${seconds == null ? '' : ` since ${new Date(seconds * 1_000).toISOString()}`}`;
    if (told.get(what) !== text) note(text);
    told.set(what, text);
  };
  for (;;) {
    const { state, actions } = await fis.experiment(id, signal);
    for (const [name, { actionId, state: own, startTime, endTime }] of Object.entries(actions)) {
      if (own && own.status !== 'pending') tell(`action ${name} (${actionId})`, own, endTime ?? startTime);
    }
    tell(`experiment ${id}`, state);
    if (over.includes(state.status)) return;
    await clock.sleep(lookAgainMs, signal);
  }
}
