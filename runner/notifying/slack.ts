import { commandLines, messageParts, truncated } from "../core/index.ts";
import type { Message, Notice } from "./notice.ts";

/** Slack allows 3,000 characters in a section, and 50 blocks; a channel only wants a few lines. */
const mostCharacters = 2_500;
/** Leaves room for the title. */
const mostWithCommands = 2_000;
const mostSlos = 12;

const signs: Readonly<Record<string, string>> = { held: "✅", qualified: "⚪", broken: "❌", inconclusive: "❔" };

const ofOccasion = { start: "▶️", abort: "🛑", broken: "⚠️" } as const;

/** A notice for a Slack incoming webhook; `text` is the fallback for clients that show no blocks. */
export function slackMessage(notice: Notice): Message {
  const { run, about, says, verdict, labelled = [], broken, receipt } = notice;
  const sign = verdict
    ? signs[verdict.tone]!
    : broken?.length === 0
      ? "✅"
      : ofOccasion[about as keyof typeof ofOccasion];
  const slos =
    verdict?.slos
      .slice(0, mostSlos)
      .map((slo) => `${signs[slo.verdict] ?? ""} ${plain(slo.name)}: ${plain(slo.measured)}`) ?? [];
  const more = (verdict?.slos.length ?? 0) - slos.length;
  // The one link that is ours.
  const link = verdict?.report === undefined ? "" : ` Report: <${verdict.report}>`;
  const said = `${withCommands(verdict?.headline ?? says)}${link}`;
  const fields = labelled.map(fieldText);
  const blocks = [
    section(`${sign} *${plain(run.title)}*\n${said}`),
    ...fields.map(section),
    ...(slos.length > 0 ? [section([...slos, ...(more > 0 ? [`and ${more} more`] : [])].join("\n"))] : []),
    {
      type: "context",
      elements: [
        {
          type: "mrkdwn",
          text: plain(
            `${run.drill} in ${run.environment} · run ${run.id} · seed ${run.seed}${receipt === undefined ? "" : ` · receipt ${receipt}`}`,
          ),
          verbatim: true,
        },
      ],
    },
  ];
  // A field is whole or left out, so that no command is cut.
  const text = fields.reduce(
    (all, field) => (all.length + field.length < mostCharacters ? `${all}\n${field}` : all),
    truncated(`${sign} ${plain(run.title)}: ${said}`, mostCharacters),
  );
  return { headers: {}, body: JSON.stringify({ text, blocks }) };
}

function fieldText({ label, items }: NonNullable<Notice["labelled"]>[number]): string {
  const message = items.map(({ text, commands }) => text + commandLines(...commands));
  const lines = items.length === 1 ? ` ${message[0]}` : message.map((line) => `\n• ${line}`).join("");
  return truncated(`*${label}:*${withCommands(lines.replaceAll("\n\n•", "\n•")).trimEnd()}`, mostCharacters);
}

/**
 * Puts a message's commands in code blocks, without the zero-width spaces of {@link plain}, which would change them.
 * A command that would end its block, or be truncated with the section, is left out with all that follow it.
 */
function withCommands(message: string): string {
  let text = "";
  for (const part of messageParts(message)) {
    text += plain(part.text);
    for (const command of part.commands) {
      const block = `\n\`\`\`\n${entities(command)}\n\`\`\`\n`;
      if (command.includes("```") || text.length + block.length > mostWithCommands) return `${text} …`;
      text += block;
    }
  }
  return text;
}

function section(text: string): object {
  return { type: "section", text: { type: "mrkdwn", text: truncated(text, mostCharacters), verbatim: true } };
}

/**
 * Escaped as Slack asks for, so that a name from the platform neither links nor mentions anybody. Compatible chats act
 * on a bare `@channel` or address, so a zero-width space goes into those.
 */
function plain(text: string): string {
  return entities(text).replaceAll(/[*_~`@]|:(?=\/\/)|www(?=\.)|\](?=\()/gi, "$&\u200b");
}

function entities(text: string): string {
  return text.replaceAll("&", "&amp;").replaceAll("<", "&lt;").replaceAll(">", "&gt;");
}
