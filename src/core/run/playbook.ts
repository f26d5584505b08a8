import type { z } from "zod";
import type { SuggestedCommand } from "../command/action.ts";
import type { ApprovalQuestion, ApprovalOutcome } from "./approval.ts";
import type { Drawing } from "../cards/drawing.ts";
import { OpsError, toFailure, type Failure } from "../util/errors.ts";
import type { Json } from "../util/json.ts";
import type { Moment } from "../util/moment.ts";
import type { Outage } from "../cluster/outage.ts";
import { completePlan, type Plan, type PlanDetails } from "./plan.ts";
import type { Risk } from "./risk.ts";
import type { PlanCoverage } from "./plan-coverage.ts";
import type { Services } from "./services.ts";
import type { SiteScope } from "./site-scope.ts";
import type { StepContext } from "./step-context.ts";
import type { Table } from "../cards/table.ts";
import { endSentence, joinWithAnd } from "../util/format.ts";
import type { Text, Plain } from "../util/text.ts";
import { clusterOptions } from "../command/option.ts";

/** A named procedure with typed input: plans its changes, then runs as a series of durable steps. */
export interface Playbook<I extends object = object> {
  /** `build`; unique. */
  readonly name: string;
  /** With these two it is a command as well, whose options are its input: one line for the help, and who may use it. */
  readonly summary?: string;
  readonly access?: Access;
  /** What that command is called, if not like the playbook: `cluster build`. */
  readonly command?: string;
  /** Increase it when a step does something else under its old name. Other changes of the steps are noticed by themselves. */
  readonly version: number;
  readonly input: z.ZodType<I>;
  readonly risk: Risk;
  /** Whether it changes nothing with this input. Such a run has the risk `read`: it starts at once, without a plan. */
  onlyReads?(input: object): boolean;
  /** What visitors notice, where that is the same for all of its plans. */
  readonly impact?: string;
  /** The cluster it changes; runs that change the same cluster are queued, as far as `scope` says. */
  cluster(input: I): string | null;
  /** The sites that it changes, if it changes nothing else. Without a scope it has the cluster to itself. */
  scope?(input: object): SiteScope;
  /** Whether it is refused between an update and the next build, because it changes files that the build writes. By default, runs for a site are. */
  needsBuild?(input: object): boolean;
  /** Whether it goes before others that are queued, also while a person has locked the cluster. */
  readonly isUrgent?: boolean;
  /** Whether it leaves the nodes of the cluster as they are: it waits for no run that changes them, and none waits for it. */
  readonly isApart?: boolean | ((input: Json) => boolean);
  /** Whether it shows or makes a secret or a sign-in. Agents can neither start it nor see its runs. */
  readonly hasSecrets?: boolean;
  /**
   * Whether its results hold logs, mail or a program's output: see `Result.isPrivate`. That is so by itself for one that only reads,
   * unless viewers may use its command.
   */
  readonly hasPrivateResult?: boolean;
  /** Set for playbooks of extensions: their plans need not name all that they change. */
  readonly isExtension?: boolean;
  /**
   * Refuses input that cannot work, before there is a run: only who typed it gets the error. It answers at once, and asks no
   * node. `plan` or `run` must refuse the same, because runs also start without a command.
   * @throws OpsError
   */
  checkInput?(services: Services, input: object): Promise<void>;
  /**
   * Asked when the last words of a line fit both an option and a start time, as a branch `tonight` does. `input` has them in that
   * option. Without it they are a time, except in an extension.
   * @throws OpsError if it cannot tell; the person is asked then
   */
  isOptionValue?(context: PlanContext, input: object): Promise<boolean>;
  /**
   * Computes the changes without making any. A plan with changes needs approval before `run` begins. It is then computed
   * once more, and needs a new approval if it differs. Where the first one returns an `input` of its own, that counts from then on.
   */
  plan?(context: PlanContext, input: I): Promise<Plan>;
  /**
   * Executes the playbook. Side effects and reads belong into steps: after an interruption the code between them runs
   * again and must take the same path.
   */
  run(run: Run, input: I): Promise<Result>;
}

/** The role that a command needs: `viewer` reads, `operator` changes, `admin` deletes. `anyone` is everybody with an account. */
export type Access = "anyone" | "viewer" | "operator" | "admin";

/** What may be left out where a playbook is declared: `version` is 1 then, and the cluster is its option of the type `ClusterName`. */
export type Defaulted = "version" | "cluster";

/**
 * Argument of `playbook`: its `plan` returns only what differs from the defaults, and its results name commands for what may be wrong. Those of
 * extensions need not.
 */
type PlaybookDefinition<S extends z.ZodObject, R extends Result> = Omit<
  Playbook<z.infer<S>>,
  Defaulted | "input" | "onlyReads" | "scope" | "needsBuild" | "checkInput" | "isOptionValue" | "plan" | "run"
> &
  Partial<Pick<Playbook<z.infer<S>>, Defaulted>> & {
    readonly input: S;
    onlyReads?(input: z.infer<S>): boolean;
    scope?(input: z.infer<S>): SiteScope;
    needsBuild?(input: z.infer<S>): boolean;
    checkInput?(services: Services, input: z.infer<S>): Promise<void>;
    isOptionValue?(context: PlanContext, input: z.infer<S>): Promise<boolean>;
    readonly plan?: (context: PlanContext, input: z.infer<S>) => Promise<PlanDetails>;
    run(run: Run, input: z.infer<S>): Promise<R>;
  };

type DeclaredPlaybook<S extends z.ZodObject, R extends Result> = Omit<Playbook<z.infer<S>>, "input" | "run"> &
  Pick<PlaybookDefinition<S, R>, "input" | "run">;

/** Declares one of Nonet's own playbooks, whose bad news has to name a next command. */
export function playbook<S extends z.ZodObject>(
  definition: PlaybookDefinition<S, HelpfulResult>,
): DeclaredPlaybook<S, HelpfulResult> {
  return declarePlaybook(definition) as DeclaredPlaybook<S, HelpfulResult>;
}

/** Declares a playbook. The type of its input schema is kept, so that commands can derive their options from it. */
export function declarePlaybook<S extends z.ZodObject>({
  plan,
  ...given
}: PlaybookDefinition<S, Result>): DeclaredPlaybook<S, Result> {
  const cluster = (input: z.infer<S>) => (input[clusterOptions(given)[0] ?? ""] as string | undefined) ?? null;
  const definition = { version: 1, cluster, ...given };
  if (plan === undefined) return definition;
  return { ...definition, plan: async (context, input) => completePlan(definition, input, await plan(context, input)) };
}

/** Argument of `Playbook.plan`, and of the work of a step. */
export interface PlanContext extends StepContext {
  readonly services: Services;
  /** Whether the plan was approved and is computed once more: what it wanted may have happened by itself. */
  readonly isAgain?: boolean;
  /** The plan that was approved for later, once its time has come. Any other plan cancels the run. */
  readonly scheduledPlan?: Plan | undefined;
  /** Given to the plan of a run for later. */
  readonly startTime?: Moment | undefined;
}

/** Identifies a step; a step whose value is used also declares the schema of it. */
export interface StepName<S extends z.ZodType = z.ZodType<void>> {
  /** Unique in the run and identical at every replay: `create db1`. */
  readonly name: string;
  /** Shown in the checklist: `Create db1`. */
  readonly title: string;
  /** The node it works on, if it is exactly one. */
  readonly node?: string;
  /** Whether it begins although the run was cancelled, because it removes what nobody else would. */
  readonly isCleanup?: boolean;
  /** Reads the stored value. An update may come in between, so defaults complete what an earlier version did not store yet. */
  readonly value?: S;
}

/** Names a step on one node: `nodeStep(web1, "restart", "Restart PHP")` is `restart web1`, “Restart PHP on web1”. */
export function nodeStep({ name: node }: { readonly name: string }, name: string, title: string): StepName {
  return { name: `${name} ${node}`, title: `${title} on ${node}`, node };
}

/** The result of a completed step. */
export interface StepOutcome<T> {
  /** One sentence for the checklist: what was found or changed. */
  readonly sentence: Text;
  /** Plain JSON without secrets: it is stored, and returned again at replay. */
  readonly value?: T;
  /** Number of changes; default 0. */
  readonly changed?: number;
}

/** A durable execution of a playbook: it survives crashes and restarts of the bot. */
export interface Run {
  readonly id: string;
  readonly actor: string;
  readonly services: Services;
  /** What the run may change. Playbooks of extensions have none, and may change anything. */
  readonly coverage?: PlanCoverage | undefined;
  /** Whether it was approved for later, so that nobody may be there to answer a question. */
  readonly isScheduled?: boolean;
  /** The time for which it was approved then. */
  readonly startTime?: Moment | undefined;
  /**
   * Executes `work` once and stores its outcome; a replay returns the stored value. A step that a crash interrupted is
   * executed again, so `work` must be idempotent.
   * @throws OpsError the failure of `work`, also at replay.
   */
  step<S extends z.ZodType = z.ZodType<void>>(
    step: StepName<S>,
    work: (context: PlanContext) => Promise<StepOutcome<z.infer<S>>>,
  ): Promise<z.infer<S>>;
  /**
   * Requests approval during a run and waits for it, for hours if necessary and across restarts. The risk decides who may
   * approve, as for a plan. Only one question can be open; steps that run in parallel continue.
   * @throws OpsError `cancelled` when the run is cancelled instead.
   */
  ask(question: ApprovalQuestion): Promise<ApprovalOutcome>;
  /**
   * Runs `work` for all items in parallel and waits for all of them.
   * @throws OpsError the first failure in the order of the items, with the other failures in its message.
   */
  parallel<A, T>(items: readonly A[], work: (item: A) => Promise<T>): Promise<T[]>;
}

/** The result of a run or command. */
export interface Result {
  readonly ok: boolean;
  /** The summary, one line. */
  readonly verdict: Text;
  readonly table?: Table;
  /** What the card shows instead of `verdict` and `table`, which `/runs details` has. */
  readonly brief?: {
    readonly verdict: Text;
    readonly table?: Table;
    /** What it means for visitors, one sentence above the verdict. */
    readonly impact?: Text;
    /** In place of `text`, where that is prose. */
    readonly facts?: readonly (readonly [name: string, value: Text])[];
    /** In place of `text`, beside `facts`. */
    readonly text?: string;
    /** `warning`: bad news, although the result is `ok` for scripts. `advice`: good news, whose text asks for something. */
    readonly level?: "warning" | "advice";
  };
  /** Preformatted text. */
  readonly text?: string;
  /** A channel gets only the verdict and the buttons. Who may use the command gets the rest by a further button. */
  readonly isPrivate?: boolean;
  /** On no card. `/runs details` shows it, and only to the person who started the run; so is `data` then. */
  readonly confidential?: string;
  /** What a program has printed. Only the person who started the run gets it, as the beginning of `text`. */
  readonly programOutput?: string;
  /** Illustrates the verdict, table or text; must not add facts, because not every chat shows pictures. */
  readonly drawing?: Drawing;
  /** Downtime measured during the run; part of its timeline. */
  readonly outage?: Outage;
  /** Differences, one line each, beginning with `+ `, `- `, `~ ` or two spaces. */
  readonly diff?: readonly string[];
  /** Follow-up commands, offered as buttons. */
  readonly next?: readonly SuggestedCommand[];
  /** What a person has to do after a run, where no command does it. Completes “Next step for alice:”. */
  readonly manualStep?: string;
  /** Structured data for `--json`. */
  readonly data?: Json;
}

/** A result as scripts, terminals and agents get it. */
export type PlainResult = Plain<Result>;

/** A result that names commands for what may be wrong. */
export type HelpfulResult = Result & ({ readonly ok: true } | { readonly next: readonly SuggestedCommand[] });

/** A store that is away or full comes before all that failed with it: the run goes on once it is back. */
const orderOf = ({ code }: Failure): number => (["store_away", "store_full"].includes(code) ? 0 : 1);

/**
 * Implements `Run.parallel`: waits for all items, then throws the first failure with the messages of the others. Of
 * cancelled items it reports only the state in which they were left.
 */
export async function runInParallel<A, T>(items: readonly A[], work: (item: A) => Promise<T>): Promise<T[]> {
  const settled = await Promise.allSettled(items.map(work));
  const failures = settled.flatMap((item) => (item.status === "rejected" ? [toFailure(item.reason)] : []));
  // Items that wait for the same thing fail with the same error.
  const distinct = new Map(failures.map((failure) => [JSON.stringify(failure), failure]));
  const [first, ...others] = [...distinct.values()].toSorted((a, b) => orderOf(a) - orderOf(b));
  if (first === undefined) return settled.flatMap((item) => (item.status === "fulfilled" ? [item.value] : []));
  const also = others.flatMap(({ code, node, message }) =>
    code === "cancelled" ? [] : [`${node === undefined ? "" : `${node}: `}${message}`],
  );
  const message =
    also.length === 0 ? first.message : `${endSentence(first.message)} Also failed: ${also.map(endSentence).join(" ")}`;
  const states = [first, ...others.filter(({ code }) => code === "cancelled")].flatMap(({ state }) => state ?? []);
  throw new OpsError({ ...first, message, ...(states.length === 0 ? {} : { state: [...new Set(states)].join(" ") }) });
}

interface Named {
  readonly name: string;
}

const listNames = (nodes: readonly (Named | readonly Named[])[]): string =>
  joinWithAnd(nodes.flat().map(({ name }) => name));

/**
 * Runs `work` for one node, or one group of nodes, at a time and stops at the first failure.
 * @throws OpsError that failure, with the nodes completed and the nodes not changed.
 */
export async function runInSequence<N extends Named | readonly Named[], T>(
  nodes: readonly N[],
  work: (node: N) => Promise<T>,
): Promise<T[]> {
  const done: T[] = [];
  for (const [at, node] of nodes.entries()) {
    try {
      done.push(await work(node));
    } catch (error) {
      const failure = toFailure(error);
      const states = [
        ...(failure.state === undefined ? [] : [failure.state]),
        ...(at === 0 ? [] : [`Completed: ${listNames(nodes.slice(0, at))}.`]),
        ...(at + 1 === nodes.length ? [] : [`Not changed: ${listNames(nodes.slice(at + 1))}.`]),
      ];
      throw new OpsError({ ...failure, ...(states.length === 0 ? {} : { state: states.join(" ") }) });
    }
  }
  return done;
}

/** The playbook as it is for this input: see `onlyReads`. */
export function forInput<I extends object>(playbook: Playbook<I>, input: object): Playbook<I> {
  if (playbook.onlyReads?.(input) !== true) return playbook;
  const reading: Playbook<I> = { ...playbook, risk: "read" };
  delete reading.plan;
  delete reading.scope;
  return reading;
}

/** Whether a run with this input leaves the nodes of its cluster as they are. */
export const isApartRun = ({ isApart = false }: Pick<Playbook, "isApart">, input: Json): boolean =>
  typeof isApart === "function" ? isApart(input) : isApart;
