import { describe, expect, it } from "vitest";
import { toFailure } from "../../../src/core/errors.ts";
import { describeMoment, findMoment, formatMoment } from "../../../src/core/moment.ts";
import { readSaidMoment } from "../../../src/core/said-moment.ts";

const berlin = "Europe/Berlin";
/** A Tuesday. */
const today = "2026-12-22T10:40:07+01:00";

function find(text: string, now = today, zone = berlin): string {
  const said = readSaidMoment(text);
  return said.kind === "release" ? "release" : formatMoment(findMoment(said, Date.parse(now), zone));
}

function refuse(text: string, now = today): string {
  try {
    return find(text, now);
  } catch (error) {
    const { code, message, hint = "" } = toFailure(error);
    expect(code).toBe("bad_time");
    return `${message} ${hint}`;
  }
}

describe("a moment as people say it", () => {
  it.each([
    ["10:32", "2026-12-22 10:32:00 +01:00"],
    ["10:41", "2026-12-21 10:41:00 +01:00"],
    ["10:32:15", "2026-12-22 10:32:15 +01:00"],
    ["yesterday 18:00", "2026-12-21 18:00:00 +01:00"],
    ["18:00 yesterday", "2026-12-21 18:00:00 +01:00"],
    ["yesterday 18", "2026-12-21 18:00:00 +01:00"],
    ["the day before yesterday at noon", "2026-12-20 12:00:00 +01:00"],
    ["today 9:00", "2026-12-22 09:00:00 +01:00"],
    ["monday 9:00", "2026-12-21 09:00:00 +01:00"],
    ["wednesday 9:00", "2026-12-16 09:00:00 +01:00"],
    ["Wed 9:00", "2026-12-16 09:00:00 +01:00"],
    ["thurs 9:00", "2026-12-17 09:00:00 +01:00"],
    ["tuesday 11:00", "2026-12-15 11:00:00 +01:00"],
    ["last tuesday 9:00", "2026-12-15 09:00:00 +01:00"],
    ["2 hours ago", "2026-12-22 08:40:07 +01:00"],
    ["2h ago", "2026-12-22 08:40:07 +01:00"],
    ["last 2 hours", "2026-12-22 08:40:07 +01:00"],
    ["an hour ago", "2026-12-22 09:40:07 +01:00"],
    ["half an hour ago", "2026-12-22 10:10:07 +01:00"],
    ["1 hour and 30 minutes ago", "2026-12-22 09:10:07 +01:00"],
    ["1h30m ago", "2026-12-22 09:10:07 +01:00"],
    ["3 days ago", "2026-12-19 10:40:07 +01:00"],
    ["3 days ago at 18:00", "2026-12-19 18:00:00 +01:00"],
    ["a week ago", "2026-12-15 10:40:07 +01:00"],
    ["2026-12-21 18:00", "2026-12-21 18:00:00 +01:00"],
    ["2026-12-21T17:00:00Z", "2026-12-21 17:00:00 +00:00"],
    ["2026-12-21T17:00:00.123+02:00", "2026-12-21 17:00:00 +02:00"],
    ["21.12. 18:00", "2026-12-21 18:00:00 +01:00"],
    ["18:00 21.12.", "2026-12-21 18:00:00 +01:00"],
    ["21.12.26 18:00", "2026-12-21 18:00:00 +01:00"],
    ["24.12. 18:00", "2025-12-24 18:00:00 +01:00"],
    ["12/21 18:00", "2026-12-21 18:00:00 +01:00"],
    ["21 Dec 18:00", "2026-12-21 18:00:00 +01:00"],
    ["December 21st, 2026, 6 PM", "2026-12-21 18:00:00 +01:00"],
    ["29 feb 9:00", "2024-02-29 09:00:00 +01:00"],
    ["10:32 UTC", "2026-12-21 10:32:00 +00:00"],
    ["10:32 Europe/Berlin", "2026-12-22 10:32:00 +01:00"],
    ["10:32 america/new_york yesterday", "2026-12-21 10:32:00 -05:00"],
    ["10:32 gmt+2", "2026-12-22 10:32:00 +02:00"],
    ["6pm", "2026-12-21 18:00:00 +01:00"],
    ["Yesterday 6:05\u202FPM", "2026-12-21 18:05:00 +01:00"],
    ["“Yesterday 6 p.m.”", "2026-12-21 18:00:00 +01:00"],
    ["12am", "2026-12-22 00:00:00 +01:00"],
    ["before the last release", "release"],
    ["Before last release.", "release"],
  ])("%s is %s", (text, moment) => expect(find(text)).toBe(moment));

  it("means the same when it is written and read again, whenever and wherever that is", () => {
    const written = find("yesterday 18:00");
    expect(find(written, "2027-03-01T00:00:00Z", "Asia/Tokyo")).toBe(written);
  });

  it("counts days by the clock, also when that was changed", () =>
    expect(find("2 days ago", "2026-10-26T08:00:00+01:00")).toBe("2026-10-24 08:00:00 +02:00"));

  it.each([
    ["3/4 18:00", "Write 4 mar or 3 apr"],
    ["3/4/26 18:00", "Write 4 mar 2026 or 3 apr 2026"],
    ["yesterday 6", "Write 6am or 6pm"],
    ["6 o’clock", "Write 6am or 6pm"],
    ["tuesday 9:00", "Write today 09:00:00 or 2026-12-15 09:00:00"],
    ["yesterday midnight", "0:00 for its beginning or 23:59:59 for its end"],
  ])("refuses %s with both readings", (text, said) => expect(refuse(text)).toContain(said));

  it("refuses an hour that was there twice with both readings, which it takes", () => {
    const said = refuse("25.10. 2:30", "2026-10-26T08:00:00+01:00");
    expect(said).toContain("Write 2026-10-25 02:30:00 +02:00 or 2026-10-25 02:30:00 +01:00");
    expect(find("2026-10-25 02:30:00 +02:00")).toBe("2026-10-25 02:30:00 +02:00");
  });

  it.each([
    ["2026-03-29 2:30", "skipped 2026-03-29 02:30:00"],
    ["yesterday", "Add the time: yesterday 18:00"],
    ["25:00", "25:00 is not a valid time of day"],
    ["13pm", "13pm is not a valid time of day"],
    ["31.2. 9:00", "does not exist"],
    ["10:32 CET", "“cet” is not part of a valid time. Use a time such as"],
    ["10:32 Europe/Berlim", "no time zone europe/berlim"],
    ["shop 10:32", "“shop” is not part"],
    ["soon", "“soon” is not a valid time"],
    ["", "Use a time such as"],
  ])("refuses %s with what is wrong", (text, said) => expect(refuse(text)).toContain(said));

  it("is repeated with all that tells a wrong reading", () => {
    const now = Date.parse(today);
    const moment = { at: Date.parse("2026-12-21T17:00:00Z"), zone: "+01:00" };
    expect(describeMoment(moment, now, berlin)).toBe(
      "Monday, 21 December 2026, 18:00:00 (Europe/Berlin, +01:00), 16 h ago",
    );
    expect(describeMoment({ ...moment, zone: "UTC" }, now, berlin)).toBe(
      "Monday, 21 December 2026, 17:00:00 (UTC), 16 h ago",
    );
  });
});
