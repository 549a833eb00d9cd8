/** Copies a consistent cut of a bundle's running hosts into a new bundle (SPEC.md). */
import { randomBytes } from "node:crypto";
import { join } from "node:path";
import type { ClusterReply } from "@vitrine/api";
import { errorMessageOf } from "@vitrine/core";
import { cutNodes } from "@vitrine/storage/sqlite/backup";
import { readIfExists } from "../data-directory/atomic-file.ts";
import { settingsForCopy, STORED_SETTINGS_FILE, type StoredSettings } from "../data-directory/stored-settings.ts";
import { CONFIG_DIR } from "../node/config.ts";
import { startNewHistory } from "../quorum/restore.ts";
import { type BundleDirectory, openBundleDirectory } from "../secure/bundle-directory.ts";
import { directoryOf, SECRET_FILE } from "../secure/bundle-plan.ts";
import { jsonOf, OPERATOR, writeBundle } from "../secure/bundle.ts";
import { SECURITY_DIRECTORY, securityFiles, writePrivate } from "../secure/security-files.ts";
import { BackupTarget } from "./backup-target.ts";
import { checkComplete } from "./check-complete.ts";
import { partitionList } from "./partition-list.ts";
import { RemoteHost } from "./remote-host.ts";
import { hostNodesOf } from "./restore-bundle.ts";
import { HOST_FILES, type SnapshotListing } from "./snapshot-protocol.ts";
import { type BackupRequest, type BackupResult, explained, laggingWarning } from "./write-backup.ts";

interface Metadata {
  readonly topics: readonly { name: string; partitions: readonly { partition: number; leader: number }[] }[];
}

/** On failure, removes everything it wrote and rejects with a message for the user. */
export async function writeBundleBackup(request: BackupRequest): Promise<BackupResult> {
  const { from, to, onWarning } = request;
  const source = await openBundleDirectory(from);
  const target = new BackupTarget(to, from);
  const failed = new AbortController();
  const signal = AbortSignal.any([request.signal, failed.signal]);
  const all = source.hosts.map((host) => new RemoteHost(host, source.send, signal));
  try {
    const errors = await Promise.all(all.map((host) => host.open().then(() => null, errorMessageOf)));
    const hosts = all.filter((_, at) => errors[at] === null);
    const absences = errors.filter((error) => error !== null);
    await checkCoverage(source, hosts, absences);
    const { timeMs, pausedMs, lagging } = await cutNodes(hosts, { isRunning: true, signal });
    await checkCoverage(source, hosts, absences);
    for (const absence of absences)
      onWarning(`${absence}. The other hosts have every partition. This one is restored empty, with default settings.`);
    if (lagging.length > 0) onWarning(laggingWarning(lagging));

    const listings = await Promise.all(hosts.map((host) => host.list()));
    const totalBytes = listings.flatMap(({ files }) => files).reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
    target.checkSpace(totalBytes);
    for (const name of [OPERATOR, ...source.hosts.map((host) => directoryOf(host.name))])
      for (const path of [name, join(name, SECURITY_DIRECTORY)]) target.privateDirectory(path);
    let copiedBytes = 0;
    const onBytes = (count: number) => request.onProgress({ copiedBytes: (copiedBytes += count), totalBytes });
    const copy = async (host: RemoteHost, listing: SnapshotListing) => {
      await host.download(listing, target.privateDirectory(join(directoryOf(host.dir), "data")), onBytes);
      await host.close();
      writeHostFiles(join(to, directoryOf(host.dir)), listing, onWarning);
    };
    await Promise.all(
      hosts.map((host, at) => copy(host, listings[at]!).catch((error: unknown) => failed.abort(error))),
    );
    signal.throwIfAborted();
    // BK7. Opening a damaged copy would set files aside, which is left to the restore.
    const [nodes, { voters }] = [hostNodesOf(to, source.bundle), source.bundle];
    const defects = hosts.flatMap(({ dir }, at) =>
      listings[at]!.unreadable.map((name) => `${name} on ${dir} is damaged`),
    );
    if (defects.length === 0) for (const warning of await startNewHistory(nodes, voters)) onWarning(warning);
    else {
      const ids = hosts.filter((_, at) => listings[at]!.unreadable.length === 0).map(({ host }) => host.id);
      await checkComplete(
        nodes.filter(({ id }) => ids.includes(id)),
        voters,
        defects,
      );
    }
    // BK3: without certificates and a secret, no host starts from an incomplete copy.
    writeOperatorFiles(source, join(to, OPERATOR), onWarning);
    await writeBundle({ out: to });
    target.completeBundle();
    return { clusterId: source.bundle.clusterId, timeMs, sizeBytes: totalBytes, pausedMs };
  } catch (error) {
    target.discard();
    throw explained(signal.aborted ? signal.reason : error, to);
  } finally {
    await Promise.all(all.map((host) => host.close()));
  }
}

/** Without a majority of the voters and every partition's leader, a backup could lack committed data (BK2). */
async function checkCoverage({ bundle }: BundleDirectory, hosts: readonly RemoteHost[], absences: readonly string[]) {
  const ids = hosts.map(({ host }) => host.id);
  const fail = (reason: string) => new Error([...absences, reason].join("; "));
  if (bundle.voters.filter((id) => ids.includes(id)).length * 2 <= bundle.voters.length)
    throw fail("a backup needs a majority of the voters, so start them and retry");
  for (const host of hosts) {
    if ((await host.json<ClusterReply>("GET", "/v1/cluster")).quorum !== true)
      throw fail(`${host.dir} has no controller quorum, so its metadata may be outdated; see \`vitrine status\``);
    const { topics } = await host.json<Metadata>("GET", "/v1/metadata");
    const omitted = topics.flatMap(({ name, partitions }) =>
      partitions.filter(({ leader }) => !ids.includes(leader)).map(({ partition }) => `${name}-${partition}`),
    );
    if (omitted.length > 0)
      throw fail(
        `no reachable host leads ${partitionList(omitted)}, so records would be missing; start the missing broker, ` +
          "or retry once leadership has moved",
      );
  }
}

function writeHostFiles(dir: string, { hostFiles, unreadable }: SnapshotListing, warn: (text: string) => void): void {
  for (const name of unreadable) warn(`${join(dir, "data", name)} is damaged, and is copied as it is.`);
  for (const [at, name] of HOST_FILES.entries()) {
    const [path, text = null] = [join(dir, name), hostFiles[at]];
    if (text === null) continue;
    if (name === STORED_SETTINGS_FILE)
      writePrivate(path, JSON.stringify(settingsForCopy(JSON.parse(text) as StoredSettings)));
    else writePrivate(path, /^(?:broker|gateway)\.json$/.test(name) ? withOwnPaths(text, path, warn) : text);
  }
}

/** With another `log.dirs`, a restored broker would start empty beside its data. */
function withOwnPaths(text: string, path: string, warn: (text: string) => void): string {
  let settings: Map<string, unknown>;
  try {
    settings = new Map(Object.entries(JSON.parse(text) as object));
  } catch {
    // A JSON error may quote a password.
    throw new Error(`the host's original of ${path} is not valid JSON; correct it`);
  }
  for (const [name, file] of Object.entries({ "log.dirs": "data", "vitrine.cluster.secret.file": SECRET_FILE })) {
    const own = `${CONFIG_DIR}/${file}`;
    if ((settings.get(name) ?? own) === own) continue;
    warn(`In ${path}, ${name} is changed from ${String(settings.get(name))} to the copy beside that file.`);
    settings.set(name, own);
  }
  return jsonOf(Object.fromEntries(settings));
}

function writeOperatorFiles({ path, bundle }: BundleDirectory, dir: string, warn: (text: string) => void): void {
  const [from, to] = [securityFiles(path), securityFiles(dir)];
  const hasKey = readIfExists(from.authorityKey) !== null;
  for (const file of hasKey ? (["admin", "authority", "authorityKey"] as const) : (["admin"] as const)) {
    const text = readIfExists(from[file]);
    if (text !== null) writePrivate(to[file], text);
  }
  if (!hasKey)
    warn(
      `${path} lacks the CA's key, so the backup has a new CA. To keep the one that clients trust, copy the ` +
        `operator's security/cluster-ca.* to ${to.directory} before you restore.`,
    );
  writePrivate(join(dir, "bundle.json"), jsonOf({ ...bundle, secret: randomBytes(32).toString("base64url") }));
}
