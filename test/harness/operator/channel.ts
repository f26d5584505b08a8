/** The symbols with which titles begin. */
const signs = {
  "🚨": "alarm",
  "❌": "failure",
  "⚠": "warning",
  "✋": "question",
  "✓": "success",
  ℹ: "information",
  "▸": "running",
  "·": "waiting",
} as const;

type Sign = (typeof signs)[keyof typeof signs] | "none";

export interface Button {
  /** Begins with what it does: `approve:`, `next:`. */
  readonly id: string;
  readonly label: string;
  readonly style: "primary" | "danger" | "plain";
}

/** A message as it is shown now. */
export interface Message {
  readonly id: string;
  readonly sign: Sign;
  /** The first is its title. */
  readonly lines: readonly string[];
  readonly buttons: readonly Button[];
}

export type Person = "alice" | "bob";

/** What people see of `#ops` in the stand-in of a chat, and what they can do there. */
export interface Channel {
  /** Outside of threads, oldest first. */
  read(): Message[];
  /** What only one of the people has been shown. */
  readAnswers(): Message[];
  /** Whether a message, or a reply to it, has notified anybody. */
  hasMentioned(message: Message): boolean;
  /** Fills in the form too, if the button opens one. */
  press(person: Person, message: Message, button: Button): Promise<void>;
  /** Gives a command as alice. Its options are in the order in which they are typed. */
  type(command: string, options?: Readonly<Record<string, string>>): Promise<void>;
  /** Calls it after each change, as long as the stand-in runs. */
  watch(listener: () => void): void;
  /** Resolves with `true` once it is so, and with `false` after so many seconds. */
  waitFor(seconds: number, isMet: () => boolean): Promise<boolean>;
}

/** What people write into the forms of buttons, by field. */
const entries: Readonly<Record<string, string>> = { typed: "demo", reason: "The card asks for it." };

export const fillForm = (fields: readonly unknown[]): Record<string, string> =>
  Object.fromEntries(Object.entries(entries).filter(([name]) => fields.includes(name)));

const removeMentions = (text: string): string => text.replaceAll(/<@[^>]*>/g, "").trim();

/** @param text with mentions as `<@ID>` */
export function createMessage(id: string, text: string, buttons: readonly Button[]): Message {
  const sign = Object.entries(signs).find(([symbol]) => removeMentions(text).startsWith(symbol))?.[1] ?? "none";
  return { id, sign, lines: text.split("\n").filter((line) => line.trim() !== ""), buttons };
}

const inherited = new WeakMap<Message, Message>();

/**
 * A line without a symbol that repeats the verdict of a card above it is the same news, and gets the sign that the card has then. Good
 * news must be repeated word for word, because whatever is added may take it back.
 */
export const inheritSigns = (messages: readonly Message[]): Message[] =>
  messages.map((message, at) => {
    if (message.sign !== "none") return message;
    const text = removeMentions(message.lines.join(" "));
    const isRepeated = ({ sign, lines: [, verdict] }: Message) =>
      verdict !== undefined && (sign === "success" ? text === verdict : text.startsWith(verdict));
    const signed = inherited.get(message) ?? {
      ...message,
      sign: messages.slice(0, at).findLast(isRepeated)?.sign ?? "none",
    };
    inherited.set(message, signed);
    return signed;
  });

/** Gives a stand-in's `until` a time limit. */
export const limitWait =
  (until: (isMet: () => boolean) => Promise<void>): Channel["waitFor"] =>
  async (seconds, isMet) => {
    const late = Promise.withResolvers<boolean>();
    let isOver = false;
    const timer = setTimeout(() => late.resolve(false), seconds * 1000);
    const result = await Promise.race([until(() => isOver || isMet()).then(() => true), late.promise]);
    isOver = true;
    clearTimeout(timer);
    return result;
  };

export const isBadNews = ({ sign }: Message): boolean => ["alarm", "failure", "warning"].includes(sign);

export const isUnderWay = ({ sign }: Message): boolean => sign === "running" || sign === "waiting";

export const namesNode = ({ lines }: Message, node: string): boolean =>
  lines.some((line) => new RegExp(`\\b${node}\\b`).test(line));
