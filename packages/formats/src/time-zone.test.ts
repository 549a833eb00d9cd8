import { expect, test } from "vitest";
import { instantOf, zoneRulesOf } from "./time-zone.ts";

test.each([
  ["Europe/Paris", "1900-01-01T00:00Z", 561],
  ["Africa/Monrovia", "1970-01-01T00:00Z", -2_670],
  ["-00:30", "2024-07-01T00:00Z", -1_800],
  // Java's names, which Temporal does not know.
  ["JST", "2024-07-01T00:00Z", 32_400],
  ["SystemV/EST5EDT", "2024-04-01T00:00Z", -18_000],
  ["SystemV/EST5EDT", "2024-07-01T00:00Z", -14_400],
])("the offset of %s at %s is %i seconds", (zone, instant, seconds) => {
  expect(zoneRulesOf(zone).offsetMs(Date.parse(instant))).toBe(seconds * 1_000);
});

test("an instant beyond the range of Date has the offset at the nearer end", () => {
  const rules = zoneRulesOf("Asia/Tokyo");
  expect([rules.offsetMs(-9e15), rules.offsetMs(9e15)]).toEqual([33_539_000, 32_400_000]);
});

test.each(["", "Asia/Kyoto", "2024-01-01T00:00Z[UTC]"])("%j is not a time zone", (zone) => {
  expect(() => zoneRulesOf(zone)).toThrow(RangeError);
});

test("no zone returns to an offset within a day, which the cache of offsets would miss", () => {
  const returns: string[] = [];
  for (const zone of Intl.supportedValuesOf("timeZone")) {
    let change = Temporal.Instant.from("1800-01-01T00:00Z").toZonedDateTimeISO(zone).getTimeZoneTransition("next");
    while (change !== null && change.year < 2040) {
      const next = change.getTimeZoneTransition("next");
      if (next !== null && next.epochMilliseconds - change.epochMilliseconds <= 86_400_000)
        returns.push(String(change));
      change = next;
    }
  }
  expect(returns).toEqual([]);
});

test.each([
  ["Europe/Paris", "2024-03-31T02:30"],
  ["Europe/Paris", "2024-10-27T02:30"],
  ["Australia/Lord_Howe", "2024-04-07T01:45"],
  ["Pacific/Apia", "2011-12-30T12:00"],
])("a skipped or repeated local time in %s, %s, is resolved as Temporal does", (zone, local) => {
  const expected = Temporal.PlainDateTime.from(local).toZonedDateTime(zone).epochMilliseconds;
  expect(instantOf(Date.parse(`${local}Z`), zoneRulesOf(zone))).toBe(expected);
});
