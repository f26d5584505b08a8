import type { StateReader } from "../../../core/cluster/operation.ts";
import { joinScripts, sh, type Script } from "../../../core/cluster/shell.ts";

/** What the database server of a node is asked as root over its socket. */
interface Question {
  readonly sql: string;
  /** Reads more than SQL can, with the server's whole answer in `$told`. */
  readonly more?: Script;
}

/** Each stands behind its number. One more number follows the last, and shows that the server has stayed to the end. */
const joinQuestions = (questions: readonly Question[]): string =>
  [...questions, { sql: "" }].map(({ sql }, at) => `SELECT 1 AS '#${at}'; ${sql}`).join("\n");

/** One client for all questions, which runs to its end whatever fails. Silent and empty while there is no server. */
export const mariadbReader: StateReader<Question, string> = {
  name: "the database server",
  read: (questions) =>
    joinScripts([
      sh`told=$(mariadb --skip-ssl --force --batch --raw -e ${joinQuestions(questions)} 2>/dev/null)
printf '%s\n' "$told"`,
      ...questions.flatMap(({ more }, at) => (more === undefined ? [] : [sh`echo ${`#${at}`}`, more])),
      sh`true`,
    ]),
  isUnanswered: (output, questions) => !output.includes(`\n#${questions.length}\n`),
  parse(output, questions) {
    const parts = output.split(/^#(\d+)\n/m).slice(1);
    const answerTo = (asked: number) =>
      parts.filter((_, at) => at % 2 === 1 && Number(parts[at - 1]) === asked).join("");
    return questions.map((_, at) => answerTo(at));
  },
};
