// How a message carries commands for a person to paste. Messages travel as text, through errors, journals, locks and
// JSON, so the convention is in the text: a command is a whole line that starts with a tab. Printed as it is, such a
// message can already be pasted from; each report format finds the commands with `messageParts`.
import { quoted } from "../../scenarios/shell.ts";

/** One argument, or shell code that yields one. */
export type Word = string | { readonly shell: string };

/** Line breaks and invisible characters, which reports replace, so that a pasted command would differ. */
const unprintable = /[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]/u;

/** A program and its arguments as one line of shell code. Names come from the platform, so every word is quoted. */
export function shellCommand(...words: readonly Word[]): string {
  return words.map((word) => (typeof word === "string" ? inOneLine(word) : word.shell)).join(" ");
}

/** The output of a command, as an argument of another. */
export function outputOf(command: string): Word {
  return { shell: `"$(${command})"` };
}

function inOneLine(word: string): string {
  if (!unprintable.test(word)) return quoted(word);
  const octal = (character: string): string =>
    [...Buffer.from(character)].map((byte) => `\\0${byte.toString(8).padStart(3, "0")}`).join("");
  return `"$(printf %b ${quoted(word.replaceAll(new RegExp(String.raw`\\|${unprintable.source}`, "gu"), octal))})"`;
}

/**
 * Commands as a part of a message, each on its own line: `delete it with:${commandLines(command)}`. Text may follow.
 */
export function commandLines(...commands: readonly string[]): string {
  return commands.length === 0 ? "" : `${commands.map((command) => `\n\t${singleLine(command)}`).join("")}\n`;
}

/** Shell code of several lines, such as a user's script, as one. */
export function singleLine(command: string): string {
  return unprintable.test(command) ? shellCommand("sh", "-c", command) : command;
}

/** Text, and the commands that follow it. */
export interface MessagePart {
  readonly text: string;
  readonly commands: readonly string[];
}

/** A command needs its final line break, so one that was cut off is not offered for pasting. */
const block = /((?:\n\t[^\n]+)+)\n/;

/** Splits a message at its commands. Returns at least one part; one without commands is the last. */
export function messageParts(message: string): MessagePart[] {
  const pieces = message.split(block);
  const parts: MessagePart[] = [];
  for (let index = 0; index < pieces.length; index += 2) {
    // The punctuation that joined the text to what came before it has no use at the start of a line.
    const text = index === 0 ? pieces[0]! : pieces[index]!.replace(/^(?:[;,.)]+(?=\s|$))?\s*/, "");
    const commands = pieces[index + 1]?.split("\n\t").slice(1) ?? [];
    if (index === 0 || text !== "" || commands.length > 0) parts.push({ text, commands });
  }
  return parts;
}
