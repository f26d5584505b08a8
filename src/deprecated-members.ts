/**
 * Old names of members: of what an extension's playbooks and commands are given, and of what they give. The types here are
 * those that extensions see; the objects get the names when an extension is loaded.
 */
import type { z } from "zod";
import {
  command as declareCommand,
  type Command,
  type CommandContext,
  type CommandResult,
  type RunActions,
} from "./core/command/command.ts";
import { converge as convergeNode, type ConvergeResult, type Stage } from "./core/cluster/converge.ts";
import type { Plan, PlanDetails } from "./core/run/plan.ts";
import {
  playbook as declarePlaybook,
  type Defaulted,
  type PlanContext,
  type Playbook,
  type Result,
  type Run,
  type StepContext,
  type StepName,
  type StepOutcome,
} from "./core/run/playbook.ts";
import type { Cluster } from "./core/cluster/cluster.ts";
import type { Services } from "./core/run/services.ts";
import type { PublicCertificate, SiteCertificates } from "./core/cluster/site-certificates.ts";
import type { ChangeOptions, Target } from "./core/cluster/target.ts";
import type { AddedLater } from "./core/util/added-later.ts";
import { OpsError, type OpsErrorOptions } from "./core/util/errors.ts";

export type AliasedConvergeResult = AddedLater<ConvergeResult, "left">;

/** `next` as an index signature, to which an error with a `next` of its own can be assigned. */
type NextKey = `next${string}`;
export interface AliasedOpsError extends Omit<OpsError, "next">, Readonly<Record<NextKey, OpsError["next"]>> {}

/** A subclass may have any `next`. As a member of a `Record`, it can be declared with and without `override`. */
// oxlint-disable-next-line typescript/no-explicit-any
interface BaseError extends Omit<OpsError, "next">, Readonly<Record<"next", any>>, Readonly<Record<NextKey, any>> {}

interface OpsErrorClass extends Omit<typeof OpsError, "prototype"> {
  readonly prototype: AliasedOpsError;
  /** `new` takes this signature; `extends` skips it, because it is generic. */
  new <_Unused>(parts: OpsErrorOptions): AliasedOpsError;
  new (parts: OpsErrorOptions): BaseError;
}
export const AliasedOpsError = OpsError as unknown as OpsErrorClass;

export interface AliasedTarget extends Target {
  /** @deprecated Use `pipe`. */
  readonly feed: Target["pipe"];
  /** @deprecated Use `ping`. */
  readonly pulse: Target["ping"];
}

interface AliasedHistory extends Readonly<Services["metricHistory"]> {
  /** @deprecated Use `states`. */
  readonly words: Services["metricHistory"]["states"];
}

interface AliasedSites extends SiteCertificates {
  /** @deprecated Use `list`: each site has a certificate of its own. */
  current(cluster: string): Promise<PublicCertificate | undefined>;
}

interface AliasedServices extends Services {
  readonly vault: Services["vault"] & { readonly sites: AliasedSites };
  /** @deprecated Certificates are looked after without being asked for. */
  readonly keepCertificate?: (cluster: Cluster) => Promise<string | null>;
  connect(cluster: string, node: Parameters<Services["connect"]>[1]): AliasedTarget;
  readonly metricHistory: AliasedHistory;
  /** @deprecated Use `connect`. */
  readonly fleet: AliasedServices["connect"];
  /** @deprecated Use `portScanner`. */
  readonly outside: Services["portScanner"];
  /** @deprecated Use `metricHistory`. */
  readonly series: AliasedHistory;
  /** @deprecated Use `snapshots`. */
  readonly sights: Services["snapshots"];
  /** @deprecated Use `monitor`. */
  readonly watched: Services["monitor"];
}

export interface AliasedStepContext extends StepContext {
  /** @deprecated Use `report`. */
  readonly say: StepContext["report"];
  /** @deprecated Use `shutdownSignal`. */
  readonly steady: AbortSignal;
}

export interface AliasedPlanContext extends AliasedStepContext {
  readonly services: AliasedServices;
}

export interface AliasedRun extends Run {
  readonly services: AliasedServices;
  /** Without a schema, the value of a step is returned as it was stored. */
  step<T = void>(name: StepName, work: (context: AliasedPlanContext) => Promise<StepOutcome<T>>): Promise<T>;
  step<S extends z.ZodType>(
    step: StepName<S>,
    work: (context: AliasedPlanContext) => Promise<StepOutcome<z.infer<S>>>,
  ): Promise<z.infer<S>>;
}

export interface AliasedPlaybook<I extends object = object> extends Playbook<I> {
  plan?(context: AliasedPlanContext, input: I): Promise<Plan>;
  run(run: AliasedRun, input: I): Promise<Result>;
}

export interface AliasedRunActions extends AddedLater<RunActions, "history"> {
  /** @deprecated Use `repeat`. */
  readonly again: RunActions["repeat"];
}

export interface AliasedCommandContext extends Omit<
  AddedLater<CommandContext, "release" | "issueAgentToken">,
  "commands" | "runs"
> {
  readonly services: AliasedServices;
  readonly runs: AliasedRunActions;
  /** Each has a `run`, also those that only start a playbook. */
  readonly commands: readonly (Omit<Command, "run"> & {
    run(context: AliasedCommandContext, input: object): Promise<CommandResult>;
  })[];
}

type PlaybookDefinition<S extends z.ZodObject> = Omit<AliasedPlaybook<z.infer<S>>, Defaulted | "input" | "plan"> &
  Partial<Pick<Playbook<z.infer<S>>, Defaulted>> & {
    readonly input: S;
    readonly plan?: (context: AliasedPlanContext, input: z.infer<S>) => Promise<PlanDetails>;
  };

/** Declares a playbook. */
export const playbook: <S extends z.ZodObject>(
  definition: PlaybookDefinition<S>,
) => ReturnType<typeof declarePlaybook<S>> = declarePlaybook as never;

type CommandText = Pick<Command, "name" | "summary" | "access">;

/** Declares a command. */
export const command: {
  <S extends z.ZodRawShape>(
    declaration: CommandText & {
      readonly playbook: Omit<Playbook<z.infer<z.ZodObject<S>>>, "input"> & { readonly input: z.ZodObject<S> };
    },
  ): Command;
  <S extends z.ZodRawShape>(
    declaration: CommandText & {
      readonly input: z.ZodObject<S>;
      run(
        context: Omit<AliasedCommandContext, "release"> & Pick<CommandContext, "release">,
        input: z.infer<z.ZodObject<S>>,
      ): Promise<CommandResult>;
    },
  ): Command;
} = declareCommand as never;

export interface OldChangeOptions extends Omit<ChangeOptions, "shutdownSignal"> {
  /** @deprecated Use `shutdownSignal`. */
  readonly steady: AbortSignal;
}

/** Brings a node to its desired state, as `converge` of today does. */
export function converge(
  target: Target,
  stages: readonly Stage[],
  options: ChangeOptions | OldChangeOptions,
): Promise<ConvergeResult> {
  const shutdownSignal = "shutdownSignal" in options ? options.shutdownSignal : options.steady;
  return convergeNode(target, stages, { ...options, shutdownSignal });
}

/** The playbook of an extension: what it is given can be used by the old names of its members, too. */
export function acceptOldMembers<P extends Playbook>(playbook: P): P {
  return {
    ...playbook,
    isExtension: true,
    ...(playbook.plan && {
      plan: (context: PlanContext, input: object) => playbook.plan?.(withOldContext(context), input),
    }),
    run: (context: Run, input: object) => playbook.run(withOldRun(context), input),
  };
}

/** The same for a command. Every command it is given has a `run`, also those that only start a playbook. */
export function acceptOldCommandMembers(own: Command): Command {
  if (own.run === undefined) return own;
  const withOldNames = <T extends object>(context: T): T =>
    alias(
      context,
      {},
      {
        runs: (runs) => alias(runs, { again: "repeat" }),
        services: withOldServices,
        commands: (commands: CommandContext["commands"]) => commands.map(withRun),
      },
    );
  return { ...own, run: (context, input) => own.run(withOldNames(context), input) };
}

function withRun(known: Command): object {
  const { playbook } = known;
  return playbook === undefined
    ? known
    : { ...known, run: (context: CommandContext, input: object) => context.start(playbook, input) };
}

const withOldContext = <T extends object>(context: T): T =>
  alias(context, { say: "report", steady: "shutdownSignal" }, { services: withOldServices });

const withOldRun = (run: Run): Run =>
  alias(
    run,
    {},
    {
      services: withOldServices,
      step:
        (step: Run["step"]): Run["step"] =>
        (name, work) =>
          step(name, (context) => work(withOldContext(context))),
    },
  );

function withOldServices(services: Services): Services {
  const names = {
    fleet: "connect",
    outside: "portScanner",
    series: "metricHistory",
    sights: "snapshots",
    watched: "monitor",
  };
  return alias(services, names, {
    connect:
      (connect: Services["connect"]): Services["connect"] =>
      (cluster, node) =>
        alias<Target>(connect(cluster, node), { feed: "pipe", pulse: "ping" }),
    metricHistory: (history: Services["metricHistory"]) => alias(history, { words: "states" }),
    vault: (vault: Services["vault"]) => alias(vault, {}, { sites: withCurrent }),
  });
}

const withCurrent = (sites: SiteCertificates): AliasedSites => ({
  ...sites,
  current: async (cluster) => [...(await sites.list(cluster)).values()][0],
});

/** An object whose members have further names, and some of whose members are changed on their way out. */
function alias<T extends object>(
  target: T,
  names: Readonly<Record<string, string>>,
  change: Readonly<Record<string, (member: never) => unknown>> = {},
): T {
  const todayOf = new Map<string | symbol, string>(Object.entries(names));
  return new Proxy(target, {
    get(_, key) {
      const name = todayOf.get(key) ?? key;
      const member: unknown = Reflect.get(target, name, target);
      const own: unknown = typeof member === "function" ? member.bind(target) : member;
      const changed = typeof name === "string" && Object.hasOwn(change, name) ? change[name] : undefined;
      return changed === undefined || own === undefined ? own : changed(own as never);
    },
    has: (_, key) => Reflect.has(target, key) || todayOf.has(key),
  });
}
