import type { Instance } from "@aws-sdk/client-ec2";
import { exitCodes, messageOf } from "../../core/index.ts";
import { changesNothing, codeOf, DryRunIgnored, isDenied, isLook, missingRight, unlessDenied } from "./api.ts";
import type { Ec2Connection, FilterMap } from "./ec2-connection.ts";
import { questionsAbout, takeBack, unmarkedQuestion, type Examples, type Launch } from "./ec2-dry-run-questions.ts";

/**
 * The result of a dry run: EC2 checks permissions first, but not every action can be tested. `ignored`: the service
 * carried out a read-only dry run. It may do the same with mutating ones, so those must not be sent.
 */
export type DryRun = "allowed" | "denied" | "unknown" | "ignored" | LacksAnother;

/** The call itself is allowed, but something it involves is not, such as tagging what it creates. */
interface LacksAnother {
  /** Such as `ec2:CreateTags`. */
  readonly lacks: string;
  /** For `iam:PassRole`. */
  readonly role?: string;
}

export interface Ec2DryRun {
  /**
   * Asks by a dry run whether these credentials may make a call, such as `TerminateInstances`. It is `unknown` if
   * the endpoint might carry the call out.
   *
   * @throws DryRunIgnored when a mutating call was carried out for real
   */
  mayWe(action: string, examples: Examples, signal?: AbortSignal): Promise<DryRun>;

  /**
   * Finds resources for the dry runs of these actions to name: a dry run without one proves nothing.
   *
   * @param actions without their service
   * @param targets the ids of the instances concerned, since permissions may depend on tags, and the launches of groups
   *   that have none; without ids, any running instance is used
   */
  examples(actions: readonly string[], targets: readonly (string | Launch)[], signal?: AbortSignal): Promise<Examples>;
}

export function dryRunCalls({ sdk, client, send, describe, isAws }: Ec2Connection): Ec2DryRun {
  /** Reverts what was done, and says how that went. */
  const clean = async (action: string, command: Command, done: object): Promise<string> => {
    if (changesNothing.includes(action)) return "it changed nothing";
    const { DryRun: _asked, ...about } = command.input;
    const back = takeBack(sdk, command, done);
    if (!back) return `that can't be reverted; look at ${brief(about)}`;
    try {
      await client.send(back as never);
      return "the change was reverted";
    } catch (error) {
      return `the change could not be reverted (${messageOf(error)}); look at ${brief({ ...about, ...done, $metadata: undefined })}`;
    }
  };
  const ask = async (action: string, command: Command, signal: AbortSignal | undefined): Promise<DryRun> => {
    try {
      const done = (await client.send(command as never, { abortSignal: signal })) as object;
      if (isLook(action)) return "ignored";
      throw new DryRunIgnored(
        `AWS carried out ${action}, although it was only a dry run (DryRun): ${await clean(action, command, done)}; no more requests are sent to this endpoint`,
        exitCodes.refused,
      );
    } catch (error) {
      if (error instanceof DryRunIgnored) throw error;
      signal?.throwIfAborted();
      const code = codeOf(error);
      if (code === "DryRunOperation") return "allowed";
      if (isDenied(error)) {
        const missing = missingRight(error);
        return missing === undefined || (missing.lacks.endsWith(`:${action}`) && !missing.role) ? "denied" : missing;
      }
      // It failed on the resource, which some calls check before permissions.
      if (/^(Invalid|Incorrect|Missing|Unsupported|VolumeInUse)/.test(code)) return "unknown";
      throw error;
    }
  };
  /**
   * An emulator may support dry runs for some actions only. Asked about resources that don't exist, it can change
   * nothing, and only one that supports them says that the call would have succeeded.
   */
  const onlyPretends = async (action: string, command: Command, signal: AbortSignal | undefined): Promise<boolean> => {
    if (isAws || isLook(action)) return true;
    const answer = await ask(action, aboutNothing(command), signal);
    if (!isRefused(answer)) return answer === "allowed";
    // Permissions may depend on tags, which such a resource lacks.
    return (await ask("DescribeInstances", new sdk.DescribeInstancesCommand({ DryRun: true }), signal)) === "allowed";
  };
  return {
    async mayWe(action, examples, signal) {
      const commands = questionsAbout(action, sdk, examples);
      if (commands[0] && !(await onlyPretends(action, commands[0] as Command, signal))) return "unknown";
      let answer: DryRun = commands.length > 0 ? "allowed" : "unknown";
      for (const command of commands) {
        const one = await ask(action, command as Command, signal);
        if (isRefused(one)) {
          const unmarked = unmarkedQuestion(action, sdk, examples);
          return unmarked && isRefused(await ask(action, unmarked as Command, signal)) ? "unknown" : one;
        }
        if (one === "ignored") return one;
        if (one === "unknown") answer = one;
      }
      return answer;
    },

    async examples(actions, about, signal) {
      const targets = about.filter((one) => typeof one === "string");
      const launches = about.filter((one) => typeof one !== "string");
      const isAbout = (sort: RegExp): boolean => actions.some((action) => sort.test(action));
      // Use a filter, since one of them may be gone by now.
      const filters: FilterMap =
        targets.length > 0 ? { "instance-id": targets } : { "instance-state-name": ["running"] };
      const [found = [], { NetworkAcls: acls = [] } = {}, { LaunchTemplates: templates = [] } = {}] = await Promise.all(
        [
          unlessDenied(
            describe(sdk.DescribeInstancesCommand, { filters, signal, input: { MaxResults: undefined } }, (page) =>
              (page.Reservations ?? []).flatMap(({ Instances = [] }) => Instances),
            ),
          ),
          isAbout(/NetworkAcl/) ? unlessDenied(send(new sdk.DescribeNetworkAclsCommand({}), signal)) : undefined,
          isAbout(/LaunchTemplate|RunInstances/)
            ? unlessDenied(send(new sdk.DescribeLaunchTemplatesCommand({}), signal))
            : undefined,
        ],
      );
      const instances = targets.length > 0 ? found : fullest(found);
      const launchedFrom = instances[0]?.Tags?.find(({ Key }) => Key === "aws:ec2launchtemplate:id")?.Value;
      const template = templates.find(({ LaunchTemplateId }) => LaunchTemplateId === launchedFrom) ?? templates[0];
      const subnets = new Set(
        instances.flatMap(({ NetworkInterfaces = [] }) => NetworkInterfaces.map(({ SubnetId }) => SubnetId)),
      );
      const theirs = acls.filter(({ Associations = [] }) => Associations.some(({ SubnetId }) => subnets.has(SubnetId)));
      return {
        instances,
        ...(launches.length > 0 && { launches }),
        acls: theirs.length > 0 ? theirs : acls,
        ...(template && { template }),
        ...(actions.includes("DetachVolume") && { tagsVolumes: true }),
      };
    },
  };
}

function isRefused(answer: DryRun): boolean {
  return answer === "denied" || typeof answer === "object";
}

interface Command {
  readonly input: { readonly DryRun?: boolean };
}

const noId = "0".repeat(17);

/** The same call with each id replaced by one that no resource has. A launch keeps its template, which is read first. */
function aboutNothing(command: Command): Command {
  const ids = /"(i|vol|eni|sg|acl|aclassoc|lt|vpc)-[\w-]+"/g;
  const input =
    "MinCount" in command.input
      ? { ...command.input, SubnetId: `subnet-${noId}` }
      : (JSON.parse(JSON.stringify(command.input).replaceAll(ids, `"$1-${noId}"`)) as object);
  return new (command.constructor as new (input: object) => Command)(input);
}

function brief(things: object): string {
  return JSON.stringify(things).slice(0, 200);
}

function fullest(instances: readonly Instance[]): readonly Instance[] {
  const found = instances.find(({ BlockDeviceMappings = [] }) => BlockDeviceMappings.length > 0) ?? instances[0];
  return found ? [found] : [];
}
