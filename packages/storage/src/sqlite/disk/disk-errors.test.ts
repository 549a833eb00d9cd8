import Database from "better-sqlite3";
import { expect, test } from "vitest";
import { systemError, throwing } from "../../../test/sqlite/system-calls.ts";
import {
  CorruptData,
  describeError,
  describeOpenFailure,
  isBusy,
  isDamage,
  isFull,
  isMissing,
  isOutOfSpace,
  unlessDamaged,
} from "./disk-errors.ts";
import { isIoError } from "./read-errors.ts";

const errorOf = (code: string) => (code.startsWith("SQLITE") ? new Database.SqliteError("x", code) : systemError(code));
const KINDS = { isBusy, isDamage, isFull, isIoError, isMissing, isOutOfSpace };
const kindsOf = (error: unknown) => Object.entries(KINDS).flatMap(([kind, is]) => (is(error) ? [kind] : []));

test.each([
  ["SQLITE_FULL SQLITE_IOERR_SHMSIZE", ["isFull", "isOutOfSpace"]],
  ["ENOSPC EDQUOT", ["isOutOfSpace"]],
  ["SQLITE_CORRUPT SQLITE_CORRUPT_INDEX SQLITE_NOTADB SQLITE_ERROR SQLITE_TOOBIG", ["isDamage"]],
  ["SQLITE_IOERR_READ SQLITE_IOERR_SHORT_READ SQLITE_IOERR_CORRUPTFS", ["isDamage"]],
  ["EIO", ["isDamage", "isIoError"]],
  ["ENXIO ESTALE ETIMEDOUT ENOTCONN EREMOTEIO EBADMSG UNKNOWN", ["isIoError"]],
  ["SQLITE_BUSY SQLITE_BUSY_SNAPSHOT SQLITE_LOCKED", ["isBusy"]],
  ["ENOENT", ["isMissing"]],
  ["EACCES SQLITE_IOERR_WRITE SQLITE_ERROR_RETRY SQLITE_CANTOPEN", []],
])("classifies %s as %j", (codes, kinds) => {
  for (const code of codes.split(" ")) expect(kindsOf(errorOf(code)), code).toEqual(kinds);
});

test("only failed reads and checks are damage", () => {
  expect(kindsOf(systemError("EIO", "write"))).toEqual(["isIoError"]);
  const others = [null, "EIO", new Error("x"), Object.assign(new Error("x"), { code: "EIO" }), { code: "ENOENT" }];
  expect(others.flatMap(kindsOf)).toEqual([]);
  expect([unlessDamaged(() => 5), unlessDamaged(throwing(new CorruptData()))]).toEqual([5, null]);
  expect(() => unlessDamaged(throwing(errorOf("ENOSPC")))).toThrow("ENOSPC");
});

test("a description has the error's SQLite code or its class", () => {
  expect([errorOf("SQLITE_FULL"), errorOf("EIO"), 5].map(describeError)).toEqual(["SQLITE_FULL: x", "Error: EIO", "5"]);
});

test.each([
  ["ENOSPC SQLITE_FULL", /full/],
  ["EACCES EPERM EROFS SQLITE_CANTOPEN SQLITE_READONLY_DIRECTORY SQLITE_PERM", /write access/],
  ["EIO SQLITE_IOERR_WRITE", /Check the disk/],
  ["SQLITE_BUSY", /locked/],
])("the advice after %s fits the cause, and keeps the data", (codes, advice) => {
  for (const code of codes.split(" ")) {
    expect(describeOpenFailure("/data", errorOf(code))).toMatch(advice);
    expect(describeOpenFailure("/data", errorOf(code))).not.toContain("move the directory");
  }
});

test.each([errorOf("SQLITE_CORRUPT"), new CorruptData(), "unknown"])("%s may need a new directory", (error) => {
  expect(describeOpenFailure("/data", error)).toContain("move the directory");
});

test.each([
  ["EACCES", "x"],
  ["EIO", "x"],
  ["SQLITE_READONLY", "SQLITE_READONLY: x"],
  ["SQLITE_IOERR_WRITE", "SQLITE_IOERR_WRITE: x"],
  ["SQLITE_BUSY", "SQLITE_BUSY: x"],
  ["SQLITE_CORRUPT", "SQLITE_CORRUPT: x"],
])("a failure to open after %s names the directory and the cause", (code, cause) => {
  const error = Object.assign(errorOf(code), { message: "x" });
  expect(describeOpenFailure("/data", error)).toContain(`/data cannot be opened (${cause}).`);
});

test("disallowed code generation is blamed on Node's flag, not on the disk", () => {
  expect(describeOpenFailure("d", new EvalError("x"))).toBe(
    "d cannot be opened (x). Start Node without --disallow-code-generation-from-strings.",
  );
});
