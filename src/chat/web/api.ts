import type { HttpBindings } from "@hono/node-server";
import { Hono, type Context, type HonoRequest } from "hono";
import { z } from "zod";
import { checkInputLength } from "#core/command/input-limit.ts";
import type { Caller } from "#core/command/caller.ts";
import { webChannel, type BotApi, type SubmitResult } from "#core/command/bot-api.ts";
import type { Drawing } from "#core/cards/drawing.ts";
import { OpsError, toFailure } from "#core/util/errors.ts";
import { pictureOf } from "#core/cards/run-card.ts";
import { parseJson } from "#core/util/json.ts";
import { isDenied } from "#core/command/request.ts";
import { renderSvg } from "#render/pictures/draw.ts";
import { AuditParameters, readAuditRows, readAuditState } from "./audit-view.ts";
import { completeLine } from "./complete-line.ts";
import { toProblem } from "./problem.ts";
import type { ActionResult } from "#core/command/web-protocol.ts";

/** The context of a request with a valid session. */
export interface AuthenticatedRequest {
  readonly Bindings: HttpBindings;
  readonly Variables: { caller: Caller };
}

const Submit = z.strictObject({ text: z.string().min(1) });
const SubmitForm = z.strictObject({ command: z.string().max(100), values: z.record(z.string().max(40), z.string()) });
const Complete = z.strictObject({ line: z.string() });
const Press = z.strictObject({
  id: z.string().max(100),
  /** Id of the run or notice it belongs to. */
  on: z.string().max(100),
  filled: z.record(z.string().max(20), z.string().max(500)),
});

/** Bytes of settings; a private key has three thousand. */
const SiteChange = z.strictObject({ set: z.string().max(30_000), remove: z.array(z.string().max(100)).max(200) });

/** The routes for commands, buttons, pictures and the audit log. `onChange` is called after everything that may change state. */
export function apiRoutes(api: BotApi, onChange: () => void): Hono<AuthenticatedRequest> {
  const app = new Hono<AuthenticatedRequest>();
  app.post("/submit", async (context) => {
    const { text } = await readBody(Submit, context.req);
    return context.json(toActionResult(await api.submit(text, context.var.caller).finally(onChange)));
  });
  app.post("/submit-form", async (context) => {
    const { command, values } = await readBody(SubmitForm, context.req);
    return context.json(toActionResult(await api.submitForm(command, values, context.var.caller).finally(onChange)));
  });
  app.post("/press", async (context) => {
    const { id, on, filled } = await readBody(Press, context.req);
    const at = { channelRef: webChannel, messageId: on };
    return context.json(toActionResult(await api.press(id, at, filled, context.var.caller).finally(onChange)));
  });
  app.post("/complete", async (context) => {
    const { line } = await readBody(Complete, context.req);
    checkInputLength([line]);
    return context.json(await completeLine(api, line, context.var.caller));
  });
  app.get("/sites/:cluster/:site", async (context) => {
    return context.json(await api.getSite(context.req.param(), context.var.caller));
  });
  app.post("/sites/:cluster/:site", async (context) => {
    const change = await readBody(SiteChange, context.req);
    return context.json(await api.changeSite(context.req.param(), change, context.var.caller));
  });
  app.get("/audit", async (context) =>
    context.json(await readAuditState(api, context.var.caller, context.req.query("verify") !== undefined)),
  );
  app.get("/audit/records", async (context) =>
    context.json(await readAuditRows(api, context.var.caller, readInput(AuditParameters, context.req.query()))),
  );
  app.get("/runs/:id/picture.svg", async (context) => {
    return svgResponse(context, pictureOf(await api.getRun(context.req.param("id"), context.var.caller)));
  });
  // The URL contains a hash of the picture, so that browsers do not show an older picture.
  app.get("/clusters/:name/:hash/picture.svg", async (context) => {
    const check = await api.getLastStatus(context.req.param("name"), context.var.caller);
    return svgResponse(context, check?.drawing ?? null);
  });
  return app;
}

function svgResponse(context: Context<AuthenticatedRequest>, picture: Drawing | null): Response | Promise<Response> {
  if (picture === null) return context.notFound();
  const theme = context.req.query("theme") === "dark" ? "dark" : "light";
  return context.body(renderSvg(picture, theme), 200, { "Content-Type": "image/svg+xml" });
}

/** The response to a failed request. */
export function toErrorBody(error: unknown): { readonly failure: object; readonly status: 400 | 403 | 500 } {
  const failure = toFailure(error);
  const { code } = failure;
  if (code === "internal") {
    const message = "Nonet has an internal error. Its log has the details.";
    return { failure: { code, text: message }, status: 500 };
  }
  return { failure: { code, ...toProblem(failure) }, status: isDenied(code) ? 403 : 400 };
}

const readBody = async <T>(schema: z.ZodType<T>, request: Pick<HonoRequest, "text">): Promise<T> =>
  readInput(schema, parseJson(await request.text()));

/** People can type too much into a field. All other invalid input is a fault of the page. */
function readInput<T>(schema: z.ZodType<T>, input: unknown): T {
  const parsed = schema.safeParse(input);
  if (parsed.success) return parsed.data;
  const [issue] = parsed.error.issues;
  if (issue?.code === "too_big" && issue.origin === "string") {
    throw new OpsError({
      code: "bad_input",
      message: `This text is too long: it can have at most ${issue.maximum.toLocaleString("en-US")} characters.`,
      fields: [{ name: String(issue.path.at(-1)) }],
    });
  }
  throw new OpsError({ code: "bad_input", message: "The page sent an invalid request.", hint: "Reload the page." });
}

function toActionResult(submitted: SubmitResult | undefined): ActionResult {
  if (submitted === undefined) return null;
  if (submitted.kind === "run") return submitted;
  const { card, result, failure = { code: "refused", message: result.verdict } } = submitted;
  // A refusal asks what was meant. Other answers with bad news, such as a failed check, refuse nothing.
  const isRefusal = !result.ok && card.state === "asking";
  return { kind: "answer", card, problem: isRefusal ? toProblem(failure) : null };
}
