/** CV2: finds the volume that a Compose file mounts for another image's data. No I/O. */

export const VOLUME = "/var/lib/kafka/data";
/** The data directories of the Confluent, Bitnami, wurstmeister and Apache images. */
const DATA_DIRS = [VOLUME, "/bitnami/kafka/data", "/kafka/kafka-logs", "/tmp/kraft-combined-logs", "/tmp/kafka-logs"];

export interface Mount {
  readonly path: string;
  /** False if it is read-only, in memory, or an anonymous volume, which `docker compose down` abandons. */
  readonly canKeepData: boolean;
}

/** Parses /proc/self/mountinfo. */
export function parseMounts(text: string): Mount[] {
  return [...text.matchAll(/^\S+ \S+ \S+ (\S+) (\S+) (r[ow]).* - (\S+)/gm)].map(([, root, path, mode, type]) => ({
    path: path!,
    canKeepData: mode === "rw" && type !== "tmpfs" && !/\/[0-9a-f]{64}(?:\/_data)?$/.test(root!),
  }));
}

/** The innermost mount that contains the path. `/` and `/tmp` are not mounted for Kafka. */
export function mountOf(mounts: readonly Mount[], path: string): Mount | undefined {
  return mounts
    .filter((mount) => mount.path !== "/tmp" && `${path}/`.startsWith(`${mount.path}/`))
    .toSorted((a, b) => a.path.length - b.path.length)
    .at(-1);
}

export function chooseDataDir(mounts: readonly Mount[], hasCluster: (dir: string) => boolean): string {
  return DATA_DIRS.find(hasCluster) ?? DATA_DIRS.find((dir) => mountOf(mounts, dir)?.canKeepData) ?? VOLUME;
}

/** A warning if the data is outside the volume that was mounted for it. */
export function unusedVolumeWarning(mounts: readonly Mount[], dataDir: string): string | null {
  const mounted = DATA_DIRS.find((dir) => mountOf(mounts, dir)?.canKeepData);
  if (mounted === undefined || mountOf(mounts, dataDir)?.canKeepData) return null;
  return (
    `The data is in ${dataDir}, outside the mounted volume, and is lost with the container. ` +
    `To keep it, copy it to ${mounted} while the container is stopped, and set KAFKA_LOG_DIRS=${mounted}.`
  );
}
