import { describeAlone } from "#core/run/approval.ts";
import { describeQueuePosition } from "#core/cards/run-queue-position.ts";
import { describeFailure, type Failure } from "#core/util/errors.ts";
import { pluralize } from "#core/util/format.ts";
import { plainText } from "#core/util/text.ts";
import type { RunEvent } from "#core/run/run-events.ts";
import type { Log } from "./log.ts";
import type { Observer } from "./observe.ts";

/** Writes a line for every event: failures at `error`, progress of steps at `debug`. */
export function createRunLog(log: Log): Observer {
  return (event, { playbook, cluster, node }) => {
    const step = "name" in event ? event.name : null;
    const nodeName = step === null ? null : node(step);
    const failure = "failure" in event ? event.failure : null;
    const fields = {
      run: event.runId,
      event: event.kind,
      playbook,
      ...(cluster === null ? {} : { cluster }),
      ...(step === null ? {} : { step }),
      ...(nodeName === null ? {} : { node: nodeName }),
      ...(failure === null ? {} : { failure: failureFields(failure) }),
    };
    const level = failure !== null ? "error" : event.kind === "step.said" ? "debug" : "info";
    log[level](fields, describeEvent(event));
  };
}

/** The output of an error in Nonet itself is its stack. */
function failureFields({ code, message, state, output }: Failure): object {
  return {
    code,
    message,
    ...(state && { state }),
    ...(output && { [code === "internal" ? "stack" : "output"]: output }),
  };
}

function describeEvent(event: RunEvent): string {
  switch (event.kind) {
    case "run.queued":
      return `${event.actor} requested ${event.playbook}${event.cluster === null ? "" : ` of ${event.cluster}`}.`;
    case "run.started":
      return event.resumed ? "The run continues after an interruption." : "The run started.";
    case "run.waiting":
      return plainText(describeQueuePosition(event));
    case "clock.jumped":
      return `The clock was set ${event.byMs < 0 ? "back" : "forward"} by ${Math.round(Math.abs(event.byMs) / 1000)} s.`;
    case "run.stopping":
      return `${event.actor} cancelled the run; it stops at the next safe point.`;
    case "run.finished":
      return describeEnd(event);
    case "step.started":
      return `${event.title}: started.`;
    case "step.said":
    case "step.finished":
      return plainText(event.sentence);
    case "step.failed":
      return describeFailure(event.failure);
    case "approval.requested":
      return `Waiting for approval: ${plainText(event.approval.plan?.summary ?? event.approval.question?.question ?? "")}`;
    case "approval.decided":
      return event.actor === null ? "The approval expired." : `Decision by ${event.actor}: ${event.verdict}.`;
    case "approval.voted":
      return `${event.actor} approved.`;
    case "approval.refused":
      return event.reason;
    case "glass.broken":
      return `Break-glass approval by ${describeAlone(event)}: ${event.reason}`;
    case "glass.acknowledged":
      return `${event.actor} reviewed the break-glass approval.`;
  }
}

function describeEnd(event: Extract<RunEvent, { kind: "run.finished" }>): string {
  const { outcome, result, failure, changed, seconds } = event;
  const why = failure === null ? plainText(result?.verdict ?? "") : describeFailure(failure);
  return `The run finished: ${outcome}, ${pluralize(changed, "change")}, ${seconds.toFixed(1)} s. ${why}`.trim();
}
