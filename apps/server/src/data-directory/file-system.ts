/**
 * Rejects a data directory on a file system that is shared with another machine. SQLite's write-ahead log needs
 * shared memory and working locks (sqlite.org/wal.html, and section 2.1 of sqlite.org/howtocorrupt.html).
 */
import { execFileSync } from "node:child_process";
import { existsSync, readFileSync, realpathSync } from "node:fs";
import { dirname } from "node:path";
import { ownValue } from "@vitrine/core";
import { variableOf } from "../node/setting-variables.ts";

export interface MountedFileSystem {
  readonly path: string;
  readonly type: string;
}

const NETWORK = /^(?:nfs4?|cifs|smb3|smbfs|afpfs|afs|webdav|davfs|ceph|glusterfs|lustre|gpfs|beegfs|sshfs)$/;
const OBJECT_STORE = /^(?:s3fs|gcsfuse|blobfuse2?|rclone|mountpoint-s3|juicefs|ceph-fuse)$/;
/** The shared folders of virtual machines, which is how Docker Desktop provides bind mounts. */
const HOST_FOLDER = /^(?:9p|drvfs|virtiofs|grpcfuse|fakeowner|osxfs|vboxsf|vmhgfs|vmhgfs-fuse|prl_fs)$/;
const MOUNT_TIMEOUT_MS = 1_000;

export const SHARED_FILE_SYSTEM = "vitrine.shared.file.system.enable";

export const allowsSharedFileSystem = (): boolean => ownValue(process.env, variableOf(SHARED_FILE_SYSTEM)) === "true";

/** The reason to reject the start, or null if the file system is safe, unknown or allowed. */
export function checkFileSystem(dir: string, isAllowed = false): string | null {
  if (isAllowed) return null;
  try {
    // On Windows, this also turns a mapped drive into the name of its share.
    const path = realpathSync.native(existsSync(dir) ? dir : dirname(dir));
    if (process.platform === "win32") return path.startsWith("\\\\") ? fileSystemError(dir, "smbfs") : null;
    const mounts =
      process.platform === "linux"
        ? parseMountInfo(readFileSync("/proc/self/mountinfo", "utf8"))
        : parseMountOutput(execFileSync("/sbin/mount", { encoding: "utf8", timeout: MOUNT_TIMEOUT_MS }));
    return fileSystemError(dir, fileSystemOf(mounts, path));
  } catch {
    return null;
  }
}

export function parseMountInfo(text: string): MountedFileSystem[] {
  return Array.from(text.matchAll(/^\S+ \S+ \S+ \S+ (\S+) .*? - (\S+)/gm), ([, path, type]) => ({
    path: path!.replaceAll(/\\([0-7]{3})/g, (_, octal: string) => String.fromCharCode(Number.parseInt(octal, 8))),
    type: type!,
  }));
}

/** Parses the output of `mount` on macOS and the BSDs. */
export function parseMountOutput(text: string): MountedFileSystem[] {
  return Array.from(text.matchAll(/ on (\/.*) \(([^,()]+)[^()]*\)$/gm), ([, path, type]) => ({
    path: path!,
    type: type!,
  }));
}

/** The type of the innermost mount that contains the path. Of two at one mount point, the later hides the earlier. */
export function fileSystemOf(mounts: readonly MountedFileSystem[], path: string): string {
  const containing = mounts.filter((mount) => mount.path === "/" || `${path}/`.startsWith(`${mount.path}/`));
  return containing.toSorted((a, b) => a.path.length - b.path.length).at(-1)?.type ?? "";
}

export function fileSystemError(dir: string, type: string): string | null {
  const name = type.replace(/^fuse\./, "");
  const isHostFolder = HOST_FOLDER.test(name);
  if (!isHostFolder && !NETWORK.test(name) && !OBJECT_STORE.test(name)) return null;
  const kind = isHostFolder ? "a folder shared with the host" : "a network file system";
  const fix = isHostFolder
    ? "In a container, use a named volume instead of a bind mount; otherwise move the data to this machine's own disk."
    : "Move the data to a local disk or a block volume; in a container, use a named volume.";
  return (
    `${dir} is on ${kind} (${name}), which may lack the shared memory and file locks that SQLite needs, so records ` +
    `can be corrupted or lost. ${fix} To accept that risk, set ${variableOf(SHARED_FILE_SYSTEM)}=true.`
  );
}
