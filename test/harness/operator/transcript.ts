import { isUnderWay, type Channel, type Message } from "./channel.ts";

const maxLength = 200;

const formatButtons = ({ buttons }: Message): string =>
  buttons.flatMap(({ label, style }) => (style === "plain" ? [] : ` [${label}]`)).join("");

function formatMessage(message: Message): string {
  const text = message.lines.slice(0, 4).join(" | ");
  return `${text.length > maxLength ? `${text.slice(0, maxLength)}…` : text}${formatButtons(message)}`;
}

export type Transcript = ReturnType<typeof recordTranscript>;

/** Writes down each new message, and each edit of a title or a main button, between the lines that are noted. */
export function recordTranscript(channel: Channel) {
  const begun = Date.now();
  const lines: string[] = [];
  const shown = new Map<string, string>();
  let changedAt = begun;
  const write = (line: string) => void lines.push(`${((Date.now() - begun) / 1000).toFixed(0).padStart(4)} s  ${line}`);

  function record(name: string, message: Message): void {
    const [before, now] = [shown.get(message.id), `${message.lines[0]}${formatButtons(message)}`];
    if (before === now || message.lines.length === 0) return;
    shown.set(message.id, now);
    changedAt = Date.now();
    if (before === undefined || !isUnderWay(message))
      write(`${name} ${before === undefined ? "new " : "edit"} ${formatMessage(message)}`);
  }

  function catchUp(): void {
    channel.read().forEach((message, at) => record(`#${at + 1}`, message));
    for (const answer of channel.readAnswers()) record("private", answer);
  }

  channel.watch(catchUp);
  return {
    lines,
    note: (line: string) => write(`-- ${line}`),
    /** When it last had something to write down of the channel. */
    getChangedAt: () => changedAt,
  };
}
