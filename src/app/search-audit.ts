import type { AuditPage, AuditQuery } from "#core/run/audit.ts";
import { getCommand, type BotApiContext } from "./context.ts";
import type { ApiRequest } from "./request-audit.ts";
import { viewAudit } from "./visible-runs.ts";

/** See `BotApi.searchAudit`. */
export async function searchAudit(context: BotApiContext, query: AuditQuery, request: ApiRequest): Promise<AuditPage> {
  const command = getCommand(context.commands, "audit export");
  const data = { command: command.name, input: { ...query } };
  request.audited = { kind: "call", cluster: null, understood: true, data };
  context.allow(request.caller, { kind: "use", command, input: {} });
  await context.requestAudit.record(request);
  return viewAudit(context, request.caller).search(query);
}
