import { isFine, summarizeFindings, type Finding } from "#cluster/observation/finding.ts";

const words = {
  Firewall: { subject: "The firewall", repaired: "now has the declared rules" },
  Replication: { subject: "Replication", repaired: "is healthy again" },
} as const;

/** A node that could not be read, such as one that was off, shows nothing about its firewall or its replication. */
const selectProblems = (findings: readonly Finding[]): Finding[] =>
  findings.filter(({ level }) => level !== "note" && level !== "unknown");

const listMessages = (findings: readonly Finding[]): string => summarizeFindings(findings).replace(/^\w+: /, "");

/**
 * Returns a line about the firewall or replication if it had a problem before a run, or is not known to be well after it. A healthy
 * state gets no line, because the run's verdict and the step already report it.
 * @param before `undefined` if the cluster was not built yet
 */
export function compareFindings(
  what: keyof typeof words,
  before: readonly Finding[] | undefined,
  after: readonly Finding[],
): string[] {
  if (before === undefined) return isFine(after) ? [] : [`${what}: ${summarizeFindings(after)}.`];
  const { subject, repaired } = words[what];
  const problemsBefore = selectProblems(before);
  const history = problemsBefore.length === 0 ? "" : ` Before this run: ${listMessages(problemsBefore)}.`;
  if (isFine(after)) return history === "" ? [] : [`${subject} ${repaired}.${history}`];

  const now = listMessages(after);
  if (selectProblems(after).length === 0) return [`${subject} could not be checked completely: ${now}.${history}`];
  if (now === listMessages(before)) return [`${subject} has the same problem as before: ${now}.`];
  return [`${subject} has a problem: ${now}.${isFine(before) ? " It was healthy before this run." : history}`];
}
