import { OpsError } from "#core/util/errors.ts";
import { joinWithAnd } from "#core/util/format.ts";

/** People with an account in a chat: their names in the configuration and their ids there. */
export type ChatPeople = readonly { readonly name: string; readonly id: string }[];

/** What the doctor checks about a chat. */
export interface ChatCheck {
  /** `Slack channel ops`. */
  readonly what: string;
  /** Returns the result. @throws OpsError with the problem and how to fix it. */
  readonly run: () => Promise<string>;
}

/** The doctor's check that a chat still lets everybody in whom the configuration names there. */
export function peopleChecks(
  chat: "Slack" | "Discord",
  people: ChatPeople,
  isMember: (id: string) => Promise<boolean>,
): ChatCheck[] {
  const run = async (): Promise<string> => {
    const found = await Promise.all(people.map(async ({ name, id }) => ((await isMember(id)) ? [] : [name])));
    const gone = found.flat();
    if (gone.length === 0) return joinWithAnd(people.map(({ name }) => name));
    throw new OpsError({
      code: "person_gone",
      message: `${joinWithAnd(gone)} no longer ${gone.length === 1 ? "has" : "have"} full access to the team in ${chat}.`,
      hint: "Remove the account or the person from nonet.yaml. Otherwise, others may wait for an approval that will never come.",
    });
  };
  return people.length === 0 ? [] : [{ what: `${chat} people`, run }];
}
