import { findSince, type Loss } from "../run/loss.ts";
import type { Risk } from "../run/risk.ts";
import { joinWithAnd } from "../util/format.ts";
import { compose, joinText, type Text } from "../util/text.ts";
import { asDateTime } from "../util/spans.ts";

/** A plan, or a question of a run. */
interface Assessment {
  readonly risk: Risk;
  readonly impact?: Text | undefined;
  readonly losses?: readonly Loss[] | undefined;
}

/** For those that do not say more. They promise nothing. */
const impactsOfRisk: Readonly<Record<Risk, string>> = {
  read: "Changes nothing.",
  reversible: "The change can be undone. The plan does not say whether visitors will notice it.",
  outage: "May disrupt the service.",
  dataloss: "Deletes data permanently.",
};

/** The Impact line. Losses come first, because chats cut a long line at its end. */
export function describeImpact({ risk, impact, losses }: Assessment): Text {
  if (losses !== undefined && losses.length > 0) {
    const noticed = impact ?? (risk === "outage" ? impactsOfRisk.outage : undefined);
    return noticed === undefined ? describeLosses(losses) : compose`${describeLosses(losses)} ${noticed}`;
  }
  const noticed = impact ?? impactsOfRisk[risk];
  return losses === undefined || risk === "dataloss" ? noticed : compose`${noticed} Nothing is lost.`;
}

/** `Lost: the database and the files of shop; the key SITE_SECRET of shop.` Empty without losses. */
export function describeLosses(losses: readonly Loss[]): Text {
  const { Lost = [], "May be lost": possible = [] } = Object.groupBy(losses, ({ isPossible }) =>
    isPossible === true ? "May be lost" : "Lost",
  );
  return joinText(
    Object.entries({ Lost, "May be lost": possible }).map(
      ([label, group]) => group.length > 0 && compose`${label}: ${joinText(listLossPhrases(group), "; ")}.`,
    ),
  );
}

/** One phrase for all losses that differ only in which thing they name. */
function listLossPhrases(losses: readonly Loss[]): Text[] {
  const groups = Map.groupBy(losses, (loss) => {
    const kind = loss.kind === "files" ? "rows" : loss.kind;
    return JSON.stringify([kind, loss.site, findSince(loss), "onlyOn" in loss && loss.onlyOn]);
  });
  return [...groups.values()].flatMap((group) =>
    group.slice(0, 1).map((first) => describeGroup(first, [...new Set(group.map(nameLoss))])),
  );
}

function nameLoss(loss: Loss): string {
  switch (loss.kind) {
    case "rows":
      if (loss.table !== undefined) return `the table ${loss.table}`;
      return loss.site === undefined || loss.hasFurtherDatabases === true ? "the databases" : "the database";
    case "files":
      return loss.folder === undefined ? "the files" : `the folder ${loss.folder}`;
    case "mail":
      return loss.name ?? "the undelivered mail";
    case "job":
      return `“${loss.name}”`;
    case "key":
    case "setting":
    case "dns":
    case "copy":
    case "log":
    case "address":
    case "session":
    case "transaction":
      return loss.name;
  }
}

function describeGroup(loss: Loss, names: readonly string[]): Text {
  const things = joinWithAnd(names);
  const ofSite = loss.site === undefined ? "" : ` of ${loss.site}`;
  switch (loss.kind) {
    case "rows":
    case "files": {
      const isQualified = loss.site === undefined && loss.kind === "rows" && loss.table !== undefined;
      const data = isQualified ? things : `${things} of ${loss.site ?? "all sites"}`;
      const since = loss.since === undefined ? "" : compose` since ${asDateTime(loss.since)}`;
      if (loss.onlyOn !== undefined) return compose`writes to ${data}${since} that exist only on ${loss.onlyOn}`;
      return since === "" ? `the current content of ${data}` : compose`writes to ${data}${since}`;
    }
    case "mail":
      return `${things}${ofSite}${loss.onlyOn === undefined ? "" : ` on ${loss.onlyOn}`}`;
    case "key":
    case "job":
    case "setting":
      return `the ${loss.kind}${names.length === 1 ? "" : "s"} ${things}${ofSite}`;
    case "dns":
      return `DNS records of ${things}`;
    case "copy":
    case "log":
    case "address":
    case "session":
    case "transaction":
      return `${things}${ofSite}`;
  }
}
