import type { Fact } from "./fact.ts";
import type { DesiredItem, StateReader } from "./operation.ts";

/** Current states, in the order of their items; `undefined` for what does not exist. */
type States = readonly (object | undefined)[];

interface StateRead extends Fact<States> {
  isUnanswered(output: string): boolean;
}

/** How to read the states of items: each source is asked once for all that operations want to know by it. */
export function planStateReads(items: readonly DesiredItem[]) {
  const groups = [...Map.groupBy(items, ({ operation }) => operation.source)];
  return {
    reads: groups.map(([source, own]) => askSource(source, own)),
    /** @param answers in the order of `reads` */
    orderStates: <S>(answers: readonly (readonly S[])[]): (S | undefined)[] => {
      const haves = new Map(groups.flatMap(([, own], group) => own.map((item, at) => [item, answers[group]?.[at]])));
      return items.map((item) => haves.get(item));
    },
  };
}

function askSource(source: StateReader<unknown, unknown>, items: readonly DesiredItem[]): StateRead {
  const asked = items.map(({ operation, want }) => operation.query(want));
  return {
    name: source.name,
    script: source.read(asked),
    isUnanswered: (output) => source.isUnanswered?.(output, asked) ?? false,
    parse(output) {
      const answers = source.parse(output, asked);
      if (answers.length !== items.length) {
        throw new TypeError(`${answers.length} answers were found where ${items.length} were asked for`);
      }
      return items.map(({ operation, want }, at) => operation.fromAnswer(answers[at], want));
    },
  };
}
