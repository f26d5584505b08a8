import { Name } from "#auth/principals.ts";
import { isBuiltIn } from "#auth/rules.ts";
import type { ChatEntry } from "#chat/find-by-name.ts";
import { OpsError } from "#core/util/errors.ts";
import { Timezone } from "#core/util/hours.ts";
import { ownZone } from "#core/util/moment.ts";
import { findZone } from "#core/util/time-zone.ts";
import { parseAnswer, parseYesOrNo, splitList } from "./answers.ts";
import type { Choices, PersonChoices } from "./choices.ts";
import type { TeamChat } from "./team-chat.ts";
import type { Setup } from "./setup.ts";

const explanation = `
People
Only the people you list have access. A viewer can read, an operator can also make changes, and an admin can also delete.`;

interface PeopleSetup extends Setup {
  readonly chats: readonly TeamChat[];
  /** Those who were named so far. */
  readonly people: PersonChoices[];
}

/** Asks who may do what, and finds their accounts. `given` is what `--person` said, such as `alice admin slack=U024BE7LH`. */
export async function askPeople(
  base: Setup,
  chats: readonly TeamChat[],
  given: readonly string[],
): Promise<Pick<Choices, "people" | "breakGlass">> {
  const setup: PeopleSetup = { ...base, chats, people: [] };
  await askNewAccounts(setup);
  for (const answer of given) await askPerson(setup, { given: answer, text: "person" });
  if (given.length === 0 && chats.length > 0) await askTeam(setup);
  return { people: await askTimezone(setup), breakGlass: await askBreakGlass(setup) };
}

const isFirst = ({ config, people }: PeopleSetup): boolean => config.current.people.length + people.length === 0;

async function askTeam(setup: PeopleSetup): Promise<void> {
  const { interview, config, chats, login } = setup;
  const listed = config.current.people.map(({ name }) => name);
  if (listed.length > 0) interview.say(`${explanation}\nListed now: ${listed.join(", ")}.`);
  const canGuess = interview.isInteractive && login !== "root" && Name.safeParse(login).success;
  const usual = canGuess ? `${login} admin` : undefined;
  const [chat] = chats;
  while (isFirst(setup))
    await askPerson(
      setup,
      { explanation, text: `Your ${chat?.title} name and role, such as alice admin`, usual },
      chat,
    );
  // With two chats, a person may be in only one of them.
  const only = chats.length === 1 ? chat : undefined;
  const text = `Another person's ${only === undefined ? "" : `${only.title} `}name and role, or Enter`;
  while (await askPerson(setup, { text, usual: "" }, only));
}

interface PersonQuestion {
  readonly given?: string;
  readonly text: string;
  readonly explanation?: string;
  readonly usual?: string | undefined;
}

/** Returns whether there was an answer. `namedIn` is the chat whose name the question asks for. */
async function askPerson(setup: PeopleSetup, question: PersonQuestion, namedIn?: TeamChat): Promise<boolean> {
  const { interview, config, chats } = setup;
  const typed = await interview.ask({
    ...question,
    name: "--person",
    check: (answer) => (answer === "" ? null : parsePerson(answer, (role) => role in config.current.roles)),
  });
  if (typed === null) return false;
  const { name, role } = typed;
  const accounts: Record<string, string> = {};
  let timezone: string | undefined;
  for (const [index, chat] of chats.entries()) {
    const canBeNone = index + 1 < chats.length || Object.keys(accounts).length > 0;
    // Scripts are told when nobody has the name.
    const isKnown = !interview.isInteractive || (await chat.findPerson(name).then(Boolean, () => false));
    const otherwise = canBeNone ? ", or none" : isKnown ? "" : `, or Enter to leave ${name} out`;
    const found = await interview.ask({
      name: "--person",
      given: typed.accounts[chat.via],
      text: `${chat.title} name or id of ${name}${otherwise}`,
      usual: isKnown ? name : canBeNone ? "none" : "",
      isDerived: isKnown && chat === namedIn,
      check: (answer) =>
        answer === "" || (canBeNone && answer === "none") ? null : findAccount(setup, chat, name, answer),
      describe: describeAccount,
    });
    if (found !== null) accounts[chat.via] = found.id;
    timezone ??= Timezone.safeParse(found?.timezone).data;
  }
  // The first person is the one who types. A lesser role would take the console's admin rights away.
  const login = typed.accounts["console"] ?? (isFirst(setup) && role === "admin" ? setup.login : "none");
  if (chats.length > 0 && Object.keys(accounts).length === 0 && typed.accounts["console"] === undefined) return true;
  if (login !== "none") accounts["console"] = login;
  setup.people.push({ name, roles: [role], ...accounts, ...(timezone !== undefined && { timezone }) });
  return true;
}

/** @throws OpsError also if the account is another person's, who could then approve their own requests. */
async function findAccount(
  { config, people }: PeopleSetup,
  chat: TeamChat,
  name: string,
  answer: string,
): Promise<ChatEntry> {
  const found = await chat.findPerson(answer);
  const owner = [...config.current.people, ...people].find(
    (person) => person[chat.via] === found.id && person.name !== name,
  );
  if (owner === undefined) return found;
  throw new OpsError({ code: "bad_answer", message: `This is the account of ${owner.name}.` });
}

/** Asks for the accounts of listed people in the chats that were set up just now. */
async function askNewAccounts(setup: PeopleSetup): Promise<void> {
  for (const { name, ...known } of setup.config.current.people) {
    for (const chat of setup.chats.filter(({ via, choices }) => choices !== null && known[via] === undefined)) {
      const found = await setup.interview.ask({
        name: "--person",
        text: `${chat.title} name or id of ${name}, or none`,
        usual: "none",
        check: (answer) => (answer === "none" ? null : findAccount(setup, chat, name, answer)),
        describe: describeAccount,
      });
      if (found !== null) setup.people.push({ name, [chat.via]: found.id });
    }
  }
}

const describeAccount = (account: ChatEntry | null): string =>
  account === null ? "none" : `${account.names.join(", ")} (${account.id})`;

/** Returns the people, of whom each new one has a time zone. It is asked for where neither the chat nor a colleague has one. */
async function askTimezone({ interview, config, people }: PeopleSetup): Promise<PersonChoices[]> {
  const listed = config.current.people;
  const isNew = ({ name }: PersonChoices) => listed.every((person) => person.name !== name);
  const ofTeam = [...people, ...listed].find(({ timezone }) => timezone !== undefined)?.timezone;
  const chosen = await interview.ask({
    name: "--timezone",
    text: "Your team's time zone, for commands with “tonight” or “at 02:00”",
    usual: ofTeam ?? ownZone(),
    isDerived: ofTeam !== undefined || !people.some(isNew),
    check: (answer) => findZone(parseAnswer(Timezone, answer)) ?? answer,
  });
  const isForAll = interview.isGiven("--timezone");
  const named = isForAll && people.length === 0 ? listed.map(({ name }): PersonChoices => ({ name })) : people;
  return named.map(({ timezone = chosen, ...person }) =>
    isForAll || isNew(person) ? { ...person, timezone: isForAll ? chosen : timezone } : person,
  );
}

/** States the rule of the second person and offers its exception, once there is a second person. */
async function askBreakGlass({ interview, config, people }: PeopleSetup): Promise<boolean | undefined> {
  const { people: listed, breakGlass } = config.current;
  const roles = new Map<string, readonly string[]>(
    listed.map((person) => [person.name, person.roles.map(({ role }) => role)]),
  );
  for (const person of people) if (person.roles !== undefined) roles.set(person.name, person.roles);
  const approvers = [...roles.values()].filter((own) => own.some((role) => role !== "viewer"));
  const isAllowed = await interview.ask({
    name: "--break-glass",
    text: "Allow break-glass approvals (yes or no)",
    explanation:
      "A change that can interrupt visitors, such as a failover, needs a second person's approval within 15 minutes. With break-glass, a person who is alone at night can approve their own change with a reason, and a colleague reviews it later.",
    usual: breakGlass ? "yes" : "no",
    isDerived: approvers.length < 2,
    check: parseYesOrNo,
  });
  return isAllowed === breakGlass ? undefined : isAllowed;
}

/** Reads `alice admin slack=U024BE7LH`. */
function parsePerson(text: string, isOwnRole: (role: string) => boolean) {
  const words = splitList(text);
  const [name = "", role] = words.map((word) => word.toLowerCase().replace(/^@/, ""));
  if (role === undefined || !(isBuiltIn(role) || isOwnRole(role))) {
    throw new OpsError({
      code: "bad_answer",
      message: role === undefined ? `Which role should ${name} have?` : `There is no role ${role}.`,
      hint: `Answer ${name} viewer, ${name} operator or ${name} admin.`,
    });
  }
  const rest = words.slice(2);
  const accounts: Record<string, string> = Object.fromEntries(rest.map((part) => part.split("=", 2)));
  const strange = rest.find((part) => !/^(slack|discord|console)=./.test(part));
  if (strange === undefined) return { name: parseAnswer(Name, name), role, accounts };
  throw new OpsError({
    code: "bad_answer",
    message: `“${strange}” is not understood.`,
    hint: `Write it like ${name} ${role} slack=U024BE7LH discord=123456789012345678 console=${name}.`,
  });
}
