import fs, { readdirSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test, vi } from "vitest";
import { LOG, testDir } from "../../../test/sqlite/local-storage.ts";
import { imported, syncedBy, systemError, throwing } from "../../../test/sqlite/system-calls.ts";
import { DIRECTORY_FILE, FORMAT_VERSION, METADATA_FILE } from "../files/file-names.ts";
import {
  adoptDirectory,
  claimDirectory,
  peekDirectoryIdentity,
  readDirectoryIdentity,
  upgradeDirectoryFormat,
} from "./directory-identity.ts";

const OWNER = { clusterId: "cluster-a", nodeId: 1 };
const EARLIER = { directoryId: LOG.topicId, formatVersion: 1 };

function dirWith(identity: unknown): string {
  const dir = testDir();
  writeFileSync(join(dir, DIRECTORY_FILE), JSON.stringify(identity));
  return dir;
}

test("a new directory is private, durable up to its ancestors, and rejects other owners", () => {
  const dir = join(testDir(), "parent", "logs");
  expect(peekDirectoryIdentity(dir)).toBeNull();
  expect(syncedBy(() => claimDirectory(dir, OWNER))).toEqual([`${DIRECTORY_FILE}.new`, ...dir.split("/").toReversed()]);
  const identity = peekDirectoryIdentity(dir);
  expect([identity, statSync(dir).mode & 0o777]).toMatchObject([
    { formatVersion: FORMAT_VERSION, owner: OWNER },
    0o700,
  ]);
  claimDirectory(dir, OWNER);
  for (const other of [
    { ...OWNER, nodeId: 2 },
    { ...OWNER, clusterId: "cluster-b" },
  ]) {
    expect(() => claimDirectory(dir, other)).toThrow("cluster-a");
    adoptDirectory(dir, other);
  }
  expect([syncedBy(() => upgradeDirectoryFormat(dir)), readDirectoryIdentity(dir)]).toEqual([[], identity]);
});

test("an earlier version's directory keeps its id when it is adopted and upgraded", () => {
  const dir = dirWith(EARLIER);
  claimDirectory(dir, OWNER);
  expect(peekDirectoryIdentity(dir)).toStrictEqual(EARLIER);
  adoptDirectory(dir, OWNER);
  upgradeDirectoryFormat(dir);
  expect(peekDirectoryIdentity(dir)).toEqual({ ...EARLIER, formatVersion: FORMAT_VERSION, owner: OWNER });
});

test("data without an identity gets no owner from a claim", () => {
  const dir = testDir();
  writeFileSync(join(dir, METADATA_FILE), "");
  claimDirectory(dir, OWNER);
  expect(peekDirectoryIdentity(dir)).toEqual({ directoryId: expect.any(String), formatVersion: FORMAT_VERSION });
});

test.each([null, 5, { ...EARLIER, directoryId: 5 }, { ...EARLIER, formatVersion: "1" }, { ...EARLIER, checksum: 1 }])(
  "the corrupt identity %j is set aside and replaced",
  (stored) => {
    const dir = dirWith(stored);
    const levels: string[] = [];
    const { directoryId } = readDirectoryIdentity(dir, (level) => levels.push(level));
    expect([EARLIER.directoryId, readDirectoryIdentity(dirWith(stored)).directoryId]).not.toContain(directoryId);
    expect([levels, readdirSync(dir)]).toEqual([["error"], [DIRECTORY_FILE, `${DIRECTORY_FILE}.orphan`]]);
  },
);

test("an identity that cannot be read is not replaced", () => {
  const dir = dirWith(EARLIER);
  const cause = systemError("EACCES");
  imported(vi.spyOn(fs, "readFileSync")).mockImplementationOnce(throwing(cause));
  expect(() => readDirectoryIdentity(dir)).toThrow(expect.objectContaining({ cause }));
  expect(readDirectoryIdentity(dir)).toEqual(EARLIER);
});
