import { mkdtempDisposableSync } from "node:fs";
import { type FileHandle, open } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, test, vi } from "vitest";
import { AppendedFile } from "./appended-file.ts";

test.each(["sync", "close"] as const)(
  "the failure of the sync that an append starts fails the next %s",
  async (call) => {
    using directory = mkdtempDisposableSync(join(tmpdir(), "vitrine-appended-file-"));
    const path = join(directory.path, "out");
    await using other = await open(path, "a");
    using datasync = vi.spyOn(Object.getPrototypeOf(other) as FileHandle, "datasync");
    datasync.mockRejectedValueOnce(new Error("EIO"));
    const file = new AppendedFile(path);
    await file.prepare();
    for (const line of ["a\n", "b\n"]) await file.append(Buffer.from(line));
    await expect(file[call]()).rejects.toThrow("EIO");
    await file.close();
  },
);
