import { chmodSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { temporaryDirectory } from "../../../server/test/temporary-directory.ts";
import { writeWheel } from "./write-wheel.ts";

const CENTRAL_HEADER = { signature: "PK\x01\x02", modeAt: 40, nameAt: 46 };

/** The Unix mode in a file's header in the central directory, which ends a zip file. */
function modeOf(zip: Buffer, name: string): number {
  const at = zip.lastIndexOf(name) - CENTRAL_HEADER.nameAt;
  expect(zip.toString("latin1", at, at + 4), name).toBe(CENTRAL_HEADER.signature);
  return zip.readUInt16LE(at + CENTRAL_HEADER.modeAt);
}

// Windows has no file modes, and no wheel.
test.skipIf(process.platform === "win32")(
  "the wheel preserves each file's mode, so its Node is executable",
  async () => {
    const modes = { "runtime/node": 0o100755, "bin/start": 0o100750, "dist/main.js": 0o100644, "dist/data": 0o100444 };
    const home = temporaryDirectory(Object.fromEntries(Object.keys(modes).map((name) => [name, "GLIBC_2.28"])));
    for (const [name, mode] of Object.entries(modes)) chmodSync(join(home, name), mode & 0o777);
    const wheel = readFileSync(await writeWheel(home, temporaryDirectory()));
    for (const [name, mode] of Object.entries(modes)) expect(modeOf(wheel, `vitrine/_home/${name}`), name).toBe(mode);
  },
);
