import { expect, test } from "vitest";
import { lowDiskSpaceWarning } from "./disk-space.ts";

test("the low disk space warning does not suggest deleting data files", () => {
  expect(lowDiskSpaceWarning("/srv/data", 300 * 1024 * 1024, false)).toBe(
    "Only 300 MiB are free on the disk that holds /srv/data: writes are rejected until 640 MiB are free, but reads " +
      "still work; free some space without deleting files in that directory.",
  );
});
