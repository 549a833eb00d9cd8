/** Moves a file whose records are all written, as Spool Dir's `cleanup.policy=MOVE` does (IO19). */
import { constants, copyFile, link, mkdir, open, unlink } from "node:fs/promises";
import { basename, join } from "node:path";

const SAME_NAMES_MAX = 100_000;

/** Never replaces a file in `directory`: a second `a.csv` becomes `a.csv.1`. */
export async function moveInto(path: string, directory: string): Promise<void> {
  await mkdir(directory, { recursive: true });
  for (let count = 0; ; count++) {
    const target = join(directory, count === 0 ? basename(path) : `${basename(path)}.${count}`);
    try {
      // A link fails across file systems, and on those without hard links.
      await link(path, target).catch(() => copyDurably(path, target));
      return await unlink(path);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== "EEXIST" || count >= SAME_NAMES_MAX) throw error;
    }
  }
}

async function copyDurably(path: string, target: string): Promise<void> {
  await copyFile(path, target, constants.COPYFILE_EXCL);
  await using copy = await open(target, "r");
  await copy.sync();
}
