/** clean-shutdown.json. It has the durable marker's checksum, so a record of an earlier shutdown does not count. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { crc32 } from "node:zlib";
import { readSmallFile, UnreadableFile } from "../disk/read-errors.ts";
import { CLEAN_SHUTDOWN_FILE, MARKER_FILE } from "../files/file-names.ts";

export function recordCleanShutdown(dir: string, brokerEpoch: number): void {
  const record = { version: 1, brokerEpoch, markerChecksum: markerChecksumOf(dir) };
  writeFileSync(join(dir, CLEAN_SHUTDOWN_FILE), `${JSON.stringify(record)}\n`, { mode: 0o600, flush: true });
}

export function wasShutDownCleanly(dir: string): boolean {
  try {
    const { markerChecksum } = JSON.parse(readSmallFile(join(dir, CLEAN_SHUTDOWN_FILE)).toString()) as {
      markerChecksum?: number;
    };
    // Earlier versions wrote no checksum.
    return markerChecksum === undefined || markerChecksum === markerChecksumOf(dir);
  } catch (error) {
    if (error instanceof UnreadableFile) throw error;
    return false;
  }
}

function markerChecksumOf(dir: string): number {
  return crc32(readSmallFile(join(dir, MARKER_FILE)));
}
