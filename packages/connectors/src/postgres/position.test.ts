import type { Position } from "@vitrine/connect/plugin";
import { expect, test } from "vitest";
import { branchPoints } from "./database/timeline.ts";
import { type LogPosition, hasLegacyTypes, offsetOf, positionOf, resumeProblem } from "./position.ts";

test.each<[Position, LogPosition]>([
  [
    { lsn: "1/A", change: 2 },
    { lsn: 0x1_0000_000an, change: 2, system: null },
  ],
  [
    { lsn: "AB/B374D848", change: 0, system: "7", timeline: 2, incremental_snapshot: "{}" },
    { lsn: 0xab_b374_d848n, change: 0, system: "7", timeline: 2, incremental: "{}" },
  ],
])("the offset %j is read and written", (offset, position) => {
  expect([positionOf(offset), offsetOf(position)]).toStrictEqual([position, offset]);
});

test.each<Position>([{ lsn: 26584792 }, { lsn: "x0/1" }, { lsn: "0/123456789" }, { lsn: "0/1", change: 1.5 }])(
  "the offset %j is rejected (IO58)",
  (offset) => {
    expect(() => positionOf(offset)).toThrow(`the stored offset ${JSON.stringify(offset)} is not valid`);
  },
);

test("only marked offsets and those of earlier releases have legacy types (IO54a)", () => {
  const offsets: (Position | null)[] = [
    { change: 0 },
    { system: "1", legacy_types: true },
    { change: 0, system: "1" },
    { lsn: "0/1" },
    null,
  ];
  expect(offsets.map(hasLegacyTypes)).toEqual([true, true, false, false, false]);
});

test("a position must be between the slot and the end of the log (IO58)", () => {
  const server = {
    system: "1",
    timeline: 1,
    branchPoints: new Map<number, bigint>(),
    endLsn: 9n,
    slot: { confirmedLsn: 5n, isLost: false },
  };
  const resumable = (system: string | null, trustsSlot: boolean) =>
    [4n, 5n, 9n, 10n].filter((lsn) => resumeProblem({ lsn, change: 0, system }, server, trustsSlot) === null).join();
  expect([resumable("1", false), resumable("1", true), resumable(null, false), resumable("2", true)]).toEqual([
    "5,9",
    "4,5,9",
    "4,5,9",
    "",
  ]);
});

test("a history file may have comments and large numbers", () => {
  expect(branchPoints("# 1\t0/1\n 12\t1A/2B\treason\n")).toEqual(new Map([[12, 0x1a_0000_002bn]]));
});

test("a position of another timeline must be before the branch (IO58)", () => {
  const branches = branchPoints("1\t0/100\tno recovery target specified\n\n2\t0/200\tbefore 2026-01-01\n");
  const slot = { confirmedLsn: 0n, isLost: false };
  const server = { system: "1", timeline: 3, branchPoints: branches, endLsn: 0x900n, slot };
  const resumes = (timeline: number | undefined, lsn: bigint, change = 0) =>
    resumeProblem({ lsn, change, system: "1", timeline }, server, false) === null;
  expect([resumes(1, 0x100n), resumes(2, 0x1ffn, 1), resumes(3, 0x800n), resumes(undefined, 0x800n)]).not.toContain(
    false,
  );
  expect([resumes(1, 0x101n), resumes(2, 0x200n, 1), resumes(4, 1n)]).not.toContain(true);
});
