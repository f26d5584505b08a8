import { wrongInView } from "./blocks/check.ts";
import type { Call } from "./call.ts";
import { withIds } from "./controls.ts";
import { Refusal, refuseFor } from "./refusal.ts";
import { inWords, isShape, shapesIn, type Shape } from "./shape.ts";
import type { FakeView, Workspace } from "./workspace.ts";

/** "Greater than 250kb" (views.open). */
const viewBytes = 250 * 1024;
/** One view and two pushed on it (docs.slack.dev/surfaces/modals). */
const stackDepth = 3;

/** A view that Slack takes; throws `invalid_arguments` with the reasons. */
export function checkedView(workspace: Workspace, given: unknown, type: "modal" | "home"): Shape {
  if (!isShape(given)) throw refuseFor("invalid_arguments", ["must provide an object [json-pointer:/view]"]);
  if (given.type !== type)
    throw refuseFor("invalid_arguments", [`unsupported type: ${inWords(given.type)} [json-pointer:/view/type]`]);
  const wrong = wrongInView(given, type, workspace.population.appName);
  if (wrong.length > 0) throw refuseFor("invalid_arguments", wrong);
  if (Buffer.byteLength(JSON.stringify(given)) > viewBytes) throw new Refusal("view_too_large");
  return {
    ...given,
    blocks: withIds(shapesIn(given.blocks), (prefix) => workspace.nextId(prefix)),
  };
}

const viewOfCall = ({ workspace, args }: Call, type: "modal" | "home"): Shape =>
  checkedView(workspace, args.json("view", "invalid_arguments"), type);

const newHash = (workspace: Workspace): string => `${workspace.clock.now()}.${workspace.nextId("h")}`;

/** The modals of a person, the lowest first. */
export function stackOf(workspace: Workspace, user: string): FakeView[] {
  return workspace.views.filter((each) => each.user === user && each.type === "modal");
}

/** Puts a view on top of what the person sees. */
export function pushView(workspace: Workspace, user: string, view: Shape, type: "modal" | "home"): FakeView {
  const below = type === "modal" ? stackOf(workspace, user).at(-1) : undefined;
  const id = workspace.nextId("V");
  const rootId = below?.rootId ?? id;
  const shown: FakeView = { id, user, type, rootId, previousId: below?.id ?? null, view, hash: newHash(workspace) };
  workspace.views.push(shown);
  workspace.changed();
  return shown;
}

export function replaceView(workspace: Workspace, shown: FakeView, view: Shape): void {
  shown.view = view;
  shown.hash = newHash(workspace);
  workspace.changed();
}

/** Takes one modal of a person away, or all. */
export function closeViews(workspace: Workspace, user: string, top: FakeView | null): void {
  const gone = top === null ? stackOf(workspace, user) : [top];
  for (const each of gone) workspace.views.splice(workspace.views.indexOf(each), 1);
  workspace.changed();
}

/** The view as Slack writes it in answers and payloads. */
export function viewShape({ population }: Workspace, shown: FakeView, values: Shape = {}): Shape {
  return {
    private_metadata: "",
    callback_id: "",
    external_id: "",
    clear_on_close: false,
    notify_on_close: false,
    close: null,
    submit: null,
    ...shown.view,
    id: shown.id,
    team_id: population.teamId,
    app_id: population.appId,
    app_installed_team_id: population.teamId,
    bot_id: population.botId,
    hash: shown.hash,
    root_view_id: shown.rootId,
    previous_view_id: shown.previousId,
    state: { values },
  };
}

function refuseDuplicate(workspace: Workspace, view: Shape, except?: FakeView): void {
  const { external_id: id } = view;
  if (id !== undefined && id !== "" && workspace.views.some((each) => each !== except && each.view.external_id === id))
    throw new Refusal("duplicate_external_id");
}

function refuseOldHash({ args }: Call, shown: FakeView | undefined): void {
  const hash = args.text("hash");
  if (hash !== undefined && hash !== shown?.hash) throw new Refusal("hash_conflict");
}

export function openView(call: Call): Shape {
  const { workspace, args, links } = call;
  const view = viewOfCall(call, "modal");
  refuseDuplicate(workspace, view);
  const user = links.exchange(args.need("trigger_id"));
  closeViews(workspace, user, null);
  return { view: viewShape(workspace, pushView(workspace, user, view, "modal")) };
}

export function pushOnView(call: Call): Shape {
  const { workspace, args, links } = call;
  const view = viewOfCall(call, "modal");
  refuseDuplicate(workspace, view);
  const user = links.exchange(args.need("trigger_id"));
  if (stackOf(workspace, user).length >= stackDepth) throw new Refusal("push_limit_reached");
  return { view: viewShape(workspace, pushView(workspace, user, view, "modal")) };
}

export function updateView(call: Call): Shape {
  const { workspace, args } = call;
  const view = viewOfCall(call, "modal");
  const id = args.text("view_id");
  const external = args.text("external_id");
  if (id === undefined && external === undefined)
    throw refuseFor("invalid_arguments", ["must define either `view_id` or `external_id`"]);
  const shown = workspace.views.find(
    (each) => each.type === "modal" && (id === undefined ? each.view.external_id === external : each.id === id),
  );
  if (shown === undefined) throw new Refusal("not_found");
  refuseOldHash(call, shown);
  refuseDuplicate(workspace, view, shown);
  replaceView(workspace, shown, view);
  return { view: viewShape(workspace, shown) };
}

export function publishView(call: Call): Shape {
  const { workspace, args } = call;
  const user = args.need("user_id");
  if (!workspace.users.has(user)) throw refuseFor("invalid_arguments", ["invalid `user_id`"]);
  const view = viewOfCall(call, "home");
  const shown = workspace.views.find((each) => each.type === "home" && each.user === user);
  refuseOldHash(call, shown);
  if (shown === undefined) return { view: viewShape(workspace, pushView(workspace, user, view, "home")) };
  replaceView(workspace, shown, view);
  return { view: viewShape(workspace, shown) };
}
