import { expect, it } from "vitest";
import { formatProse } from "#chat/discord/prose.ts";
import { proseBlocks } from "#chat/slack/blocks.ts";
import { describeImpact } from "#core/cards/impact.ts";
import { Plan } from "#core/run/plan.ts";
import { describeNewestBackups } from "#playbooks/backups/steps/plan-restore.ts";

// The last part of 19:20:38 is a valid time of day, too.
it.each(["19:20:38", "19:45:38", "00:00:00", "23:23:59"])(
  "a plan shows a backup of %s as one time in both chats",
  (time) => {
    const at = Date.parse(`2026-01-01T${time}Z`);
    const stored: unknown = JSON.parse(JSON.stringify(describeNewestBackups([{ kind: "databases", at }])));
    const line = { strong: "", plain: describeImpact({ risk: "dataloss", impact: Plan.shape.impact.parse(stored) }) };
    expect(formatProse(line)).toBe(`The newest backups\\: databases of <t:${at / 1000}:S>\\.`);
    expect(proseBlocks([line])[0]?.elements[0]?.elements).toEqual([
      { type: "text", text: "The newest backups: databases of " },
      {
        type: "date",
        timestamp: at / 1000,
        format: "{date_short_pretty} {time_secs}",
        fallback: `2026-01-01 ${time} UTC`,
      },
      { type: "text", text: "." },
    ]);
  },
);
