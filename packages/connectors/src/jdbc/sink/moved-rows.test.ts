import { expect, test } from "vitest";
import type { SqlValue } from "../database.ts";
import { MovedRows } from "./moved-rows.ts";

const MIB = 2 ** 20;
/** Each of its three values counts 64 bytes more than its length. */
const rowOf = (sizeBytes: number) =>
  new Map(Object.entries<SqlValue>({ text: "x".repeat(sizeBytes - 200), bytes: new Uint8Array(8), none: null }));

test("the oldest rows are evicted beyond 64 MiB, but never the newest", () => {
  const moved = new MovedRows();
  const idsAfter = (id: string, sizeBytes: number) => {
    moved.set(id, rowOf(sizeBytes));
    return ["a", "b", "c", "d"].filter((one) => moved.get(one) !== undefined).join("");
  };
  expect(idsAfter("a", 32 * MIB)).toBe("a");
  expect(idsAfter("b", 32 * MIB)).toBe("ab");
  expect(idsAfter("b", 16 * MIB)).toBe("ab");
  expect(idsAfter("c", 16 * MIB + 1)).toBe("bc");
  moved.delete("c");
  expect(idsAfter("d", 48 * MIB)).toBe("bd");
  expect(idsAfter("a", 65 * MIB)).toBe("a");
});
