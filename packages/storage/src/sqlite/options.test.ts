import { expect, test } from "vitest";
import { MIB } from "../../test/sqlite/local-storage.ts";
import { resolveOptions } from "./options.ts";

const REQUIRED = { dir: "data", durability: "fsync" } as const;

test("the defaults are the documented ones, and ephemeral data is neither scrubbed nor given ballast", () => {
  expect(resolveOptions(REQUIRED)).toMatchObject({
    ephemeral: false,
    hasPeers: true,
    indexesKeys: true,
    staging: "auto",
    scrubBytesPerSecond: 8 * MIB,
    scrubIntervalMs: 21_600_000,
    segmentBytes: 256 * MIB,
    ballastBytes: 64 * MIB,
    transactionBytesMax: 4 * MIB,
  });
  expect(resolveOptions({ ...REQUIRED, ephemeral: true })).toMatchObject({ scrubBytesPerSecond: 0, ballastBytes: 0 });
});

test.each([0, 7])("every option can be set to %d", (value) => {
  const given = {
    ...Object.fromEntries(Object.keys(resolveOptions(REQUIRED)).map((name) => [name, value])),
    ...REQUIRED,
  };
  expect(resolveOptions(given)).toEqual(given);
});
