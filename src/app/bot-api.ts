import type { RequestedAction } from "#auth/evaluate.ts";
import { parseActionId } from "#core/command/action.ts";
import type { BotApi } from "#core/command/bot-api.ts";
import type { BotEngine } from "#core/run/bot-engine.ts";
import type { AuditedRequest } from "#core/command/request.ts";
import type { Caller } from "#core/command/caller.ts";
import { runCard } from "#core/cards/run-card.ts";
import type { RunView } from "#core/run/run-events.ts";
import { answerApproval, cancelRun } from "./approvals.ts";
import { findButton, pressButton } from "./buttons.ts";
import { completeOption, getCommandForm } from "./completion.ts";
import { findRun, type BotApiContext, type BotApiOptions } from "./context.ts";
import { answerMistake } from "./mistakes.ts";
import { getLastStatus, getOverview, getRun, getSiteOverview } from "./overview.ts";
import { createRequestAudit, type ApiRequest } from "./request-audit.ts";
import { resultOf } from "#core/cards/run-result.ts";
import { searchAudit } from "./search-audit.ts";
import { changeSite, getSite } from "./site-settings.ts";
import { submitForm, submitText } from "./submit.ts";
import { identifyAgent } from "./agents.ts";
import { noticeReadAccess } from "./notice-actions.ts";
import { viewNotice, viewRun } from "./visible-runs.ts";
import { listSiteActions } from "./visible-sites.ts";

/**
 * The bot's API. Each request that does something goes through the middleware, then through the audit log, to a handler
 * that asks the authorizer and calls the engine under the person's name.
 */
export function createBotApi(options: BotApiOptions): BotApi {
  const { authorizer, engine, middleware = [] } = options;
  const context = createContext(options);
  const { requestAudit } = context;
  const handle = <T>(request: ApiRequest, handler: (request: ApiRequest) => Promise<T>): Promise<T> =>
    middleware.reduceRight<() => Promise<T>>(
      (next, wrap) => () => wrap(request, next),
      () => requestAudit.recordFailure(request, () => handler(request)),
    )();
  // Log, metrics and audit log have seen a mistake as an error by then.
  const handleCommand = <T>(request: ApiRequest, handler: (request: ApiRequest) => Promise<T>) =>
    handle(request, handler).catch((error: unknown) => answerMistake(error, request.caller));
  return {
    nameOf: authorizer.nameOf,
    isMember: async (identity) => (await options.isMember?.(identity)) ?? true,
    identifyAgent: (token) => identifyAgent(context, token),
    recordDenial: requestAudit.recordDenial,
    commandsFor: context.commandsFor,
    submit: (text, caller) =>
      handleCommand(createRequest(caller, "call", "Command"), (request) => submitText(context, text, request)),
    submitForm: (name, values, caller) =>
      handleCommand(createRequest(caller, "call", "Command"), (request) => submitForm(context, name, values, request)),
    formFor: (text, caller) => getCommandForm(context, text, caller),
    complete: (question, caller) => completeOption(context, question, caller),
    findButton: (id, messageRef) => findButton(context, id, messageRef),
    press: (id, messageRef, values, caller) => {
      const button = parseActionId(id);
      const kind = button?.action === "acknowledge" ? "acknowledge" : null;
      const request = createRequest(caller, kind, `Button “${button?.action ?? "unknown"}”`, button?.target);
      return handleCommand(request, () => pressButton(context, id, messageRef, values, request));
    },
    getOverview: (caller) => getOverview(context, caller),
    getSiteOverview: (ref, caller) => getSiteOverview(context, ref, caller),
    listSiteActions: (site, caller) => listSiteActions(context, site, caller),
    getLastStatus: (cluster, caller) => getLastStatus(context, cluster, caller),
    getRun: (runId, caller) => {
      const request = createRequest(caller, "see", "Run");
      return requestAudit.recordFailure(request, () => getRun(context, runId, request));
    },
    getSite: (ref, caller) => {
      const request = createRequest(caller, null, "Settings");
      return requestAudit.recordFailure(request, () => getSite(context, ref, request));
    },
    changeSite: (ref, change, caller) =>
      handle(createRequest(caller, null, "Settings"), (request) => changeSite(context, ref, change, request)),
    searchAudit: (query, caller) =>
      handle(createRequest(caller, null, "Audit log"), (request) => searchAudit(context, query, request)),
    findCard: (runId, channelRef) => engine.placements.messageOf(runId, channelRef),
    renewCard: (runId, channelRef) => engine.placements.renew(runId, channelRef),
    watch: (onChange) => engine.subscribe(null, onChange),
    follow: (runId, listener, caller) =>
      followRun(engine, runId, (whole) => {
        const run = viewRun(context, caller, whole);
        listener({ card: runCard(run), result: resultOf(run) });
      }),
    viewNotice: async (notice, caller) =>
      context.may(caller, noticeReadAccess(context.commands, notice)) ? viewNotice(context, caller, notice) : undefined,
    answer: (runId, caller, text) =>
      handle(createRequest(caller, "answer", "Answer", runId), async (request) => {
        await answerApproval(context, await findRun(engine, runId), text, request);
      }),
    cancel: (runId, caller) =>
      handle(createRequest(caller, "cancel", "Cancellation", runId), async (request) =>
        cancelRun(context, await findRun(engine, runId), request),
      ),
  };
}

function createContext(options: BotApiOptions): BotApiContext {
  const { authorizer, commands, engine } = options;
  const may = (caller: Caller, action: RequestedAction) => authorizer.authorize({ caller, action }).may;
  return {
    ...options,
    may,
    allow: (caller, action) => {
      const result = authorizer.authorize({ caller, action });
      if (!result.may) throw result.denial;
      return result.principal.name;
    },
    commandsFor: (caller) => commands.filter((command) => may(caller, { kind: "use", command, input: null })),
    requestAudit: createRequestAudit(engine.audit, authorizer.nameOf),
  };
}

/** `kind` is `null` while it is not known what the request is about. */
function createRequest(caller: Caller, kind: AuditedRequest["kind"] | null, title: string, runId?: string): ApiRequest {
  const audited = kind && { kind, cluster: null, data: {}, understood: false };
  return { caller, title, runId: runId ?? null, audited };
}

/** Calls back with the run now and after its events, several of which may come as one. */
function followRun(engine: BotEngine, runId: string, listener: (run: RunView) => void): () => void {
  let lastSeq = 0;
  let last = Promise.resolve();
  return engine.subscribe(runId, ({ seq }) => {
    const read = async () => {
      if (seq <= lastSeq) return;
      const run = await engine.view(runId);
      if (run === undefined) return;
      lastSeq = run.seq;
      listener(run);
    };
    // What could not be read now is part of what is read at the next event.
    last = last.then(read).catch(() => undefined);
  });
}
