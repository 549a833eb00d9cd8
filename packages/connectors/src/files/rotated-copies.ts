/**
 * What became of the log that was read last (IO16a). Compression and `copytruncate` give its content another inode, so
 * it is recognized by its checksums.
 */
import { createReadStream } from "node:fs";
import { open } from "node:fs/promises";
import { basename, dirname, extname, join } from "node:path";
import { pipeline, type Transform } from "node:stream";
import { createGunzip, createZstdDecompress } from "node:zlib";
import { CR, LF } from "@vitrine/formats/lines";
import type { LastRead } from "./file-position.ts";
import { type Checksums, matchesHead, matchesTail, StreamChecksums } from "./fingerprint.ts";
import { type FoundFile, findFiles, isCompressed, isRotated } from "./found-files.ts";

const DECOMPRESSORS = new Map<string, () => Transform>([
  [".gz", createGunzip],
  [".zst", createZstdDecompress],
]);
/** Some file systems, and some compressors, round the modification time. */
const ROUNDING_MS = 2_000;
/** No archive of an empty file is larger. */
const EMPTY_ARCHIVE_BYTES_MAX = 32;

export interface Successors {
  /** The rotated file that has the content which was read last. */
  readonly same: FoundFile | null;
  /** The rotated files after it, oldest first. */
  readonly later: readonly FoundFile[];
}

const plainName = (name: string) => (isCompressed(name) ? basename(name, extname(name)) : name);

/** Throws if lines that were not read are only in compressed files. */
export async function findSuccessors(path: string, last: LastRead): Promise<Successors> {
  const own = join(dirname(path), basename(path));
  const all = await findFiles(dirname(path), (name) => name === basename(path) || isRotated(path, plainName(name)));
  const current = all.find((file) => file.path === own);
  if (current !== undefined && (await hasContent(current, last.position))) return { same: null, later: [] };
  const copies = withoutUnfinished(all).filter(
    (file) => file !== current && file.modifiedMs >= last.modifiedMs - ROUNDING_MS,
  );
  const later: FoundFile[] = [];
  const unread: FoundFile[] = [];
  let same: FoundFile | null = null;
  for (const file of copies.toReversed()) {
    const { isSame, hasUnread } = isCompressed(file.path)
      ? await compare(file, last)
      : { isSame: await hasContent(file, last.position), hasUnread: false };
    if (!isSame && file.modifiedMs <= last.modifiedMs) continue;
    if (isCompressed(file.path)) unread.push(...(hasUnread && !(isSame && last.isOpen) ? [file] : []));
    else if (isSame) same = file;
    else later.unshift(file);
    if (isSame) break;
  }
  if (unread.length > 0) throw unreadError(unread.toReversed(), "the source then continues where it stopped");
  return { same, later };
}

/** For a directory: throws if one of these files was compressed in place before it had been read to its end. */
export async function checkCompressed(directory: string, reads: ReadonlyMap<string, LastRead>): Promise<void> {
  const archives = await findFiles(directory, (name) => isCompressed(name) && reads.has(plainName(name)));
  for (const file of archives) {
    const last = reads.get(plainName(basename(file.path)))!;
    if (isUnchanged(file, last)) continue;
    const { isSame, hasUnread } = await compare(file, last);
    if (hasUnread && (isSame || !DECOMPRESSORS.has(extname(file.path))))
      throw unreadError([file], "the source then reads it from its beginning");
  }
}

/** An archive is still being written while its original exists. */
function withoutUnfinished(files: readonly FoundFile[]): FoundFile[] {
  const names = new Set(files.map(({ path }) => basename(path)));
  return files.filter(({ path }) => !isCompressed(path) || !names.has(plainName(basename(path))));
}

/** Compressors keep the modification time, so an equal one shows that nothing was appended after the last read. */
function isUnchanged(file: FoundFile, { position, modifiedMs, sizeBytes }: LastRead): boolean {
  return file.modifiedMs <= modifiedMs && position.position >= sizeBytes;
}

export async function hasContent({ path }: FoundFile, position: Checksums): Promise<boolean> {
  try {
    await using handle = await open(path, "r");
    return (await matchesTail(handle, position)) && (await matchesHead(handle, position));
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return false;
    throw error;
  }
}

/** `hasUnread`: the archive has more than line breaks after the position or, with other content, anywhere. */
async function compare(file: FoundFile, last: LastRead): Promise<{ isSame: boolean; hasUnread: boolean }> {
  const decompressor = DECOMPRESSORS.get(extname(file.path));
  if (decompressor === undefined) {
    const isSame = file.modifiedMs === last.modifiedMs;
    return { isSame, hasUnread: file.sizeBytes > EMPTY_ARCHIVE_BYTES_MAX && !isUnchanged(file, last) };
  }
  // An error also ends the loop below.
  const content = pipeline(createReadStream(file.path), decompressor(), () => undefined);
  const checksums = new StreamChecksums(last.position);
  let [sizeBytes, textEnd] = [0, 0];
  try {
    for await (const chunk of content as AsyncIterable<Buffer>) {
      checksums.push(chunk);
      const lastText = chunk.findLastIndex((byte) => byte !== LF && byte !== CR);
      if (lastText !== -1) textEnd = sizeBytes + lastText + 1;
      sizeBytes += chunk.length;
      if (checksums.matches !== null && textEnd > last.position.position) break;
    }
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    if (code === "ENOENT") return { isSame: false, hasUnread: false };
    throw new Error(`${file.path} may have unread lines, but cannot be read: ${message}; repair it or move it away`, {
      cause: error,
    });
  }
  const isSame = checksums.matches === true;
  return { isSame, hasUnread: textEnd > (isSame ? last.position.position : 0) };
}

function unreadError(files: readonly FoundFile[], result: string): Error {
  const paths = files.map(({ path }) => path).join(", ");
  return new Error(
    `lines that were not read have been compressed into ${paths}; decompress in place and restart the task, and ` +
      `${result}; or move the archives away to continue without those lines`,
  );
}
