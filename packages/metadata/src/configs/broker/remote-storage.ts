/** Settings of remote (tiered) storage, which Vitrine does not support. */
import type { ConfigDef } from "@vitrine/core";
import { LONG_MAX, flag, int, long, text } from "./notation.ts";

export const REMOTE_STORAGE: readonly ConfigDef[] = [
  flag("remote.log.storage.system.enable", false, "Whether tiered storage is enabled.", { ignored: true }),
  text("remote.log.storage.manager.class.name", null, "Class that reads and writes remote storage.", { ignored: true }),
  text("remote.log.storage.manager.class.path", null, "Class path of the manager class.", { ignored: true }),
  text("remote.log.storage.manager.impl.prefix", "rsm.config.", "Prefix of the settings passed to the manager class.", {
    ignored: true,
  }),
  text(
    "remote.log.metadata.manager.class.name",
    "org.apache.kafka.server.log.remote.metadata.storage.TopicBasedRemoteLogMetadataManager",
    "Class that manages remote log metadata.",
    { ignored: true },
  ),
  text("remote.log.metadata.manager.class.path", null, "Class path of the manager class.", { ignored: true }),
  text(
    "remote.log.metadata.manager.impl.prefix",
    "rlmm.config.",
    "Prefix of the settings passed to the manager class.",
    {
      ignored: true,
    },
  ),
  text(
    "remote.log.metadata.manager.listener.name",
    null,
    "Listener that the remote log metadata manager connects to.",
    { ignored: true },
  ),
  int(
    "remote.log.metadata.custom.metadata.max.bytes",
    128,
    "Maximum size of the custom metadata of a remote segment, in bytes.",
    {
      min: 0,
      ignored: true,
    },
  ),
  long(
    "remote.log.index.file.cache.total.size.bytes",
    1_073_741_824,
    "Size of the cache for remote index files, in bytes.",
    { min: 1, dynamic: true, ignored: true },
  ),
  int("remote.log.manager.thread.pool.size", 2, "Number of remote log manager threads.", { min: 1, ignored: true }),
  int("remote.log.manager.copier.thread.pool.size", 10, "Number of threads that copy segments to remote storage.", {
    min: 1,
    dynamic: true,
    ignored: true,
  }),
  int(
    "remote.log.manager.expiration.thread.pool.size",
    10,
    "Number of threads that delete expired segments from remote storage.",
    {
      min: 1,
      dynamic: true,
      ignored: true,
    },
  ),
  int(
    "remote.log.manager.follower.thread.pool.size",
    2,
    "Number of threads for the remote storage tasks of followers.",
    { min: 1, dynamic: true, ignored: true },
  ),
  long(
    "remote.log.manager.task.interval.ms",
    30_000,
    "Interval between remote copy and deletion tasks, in milliseconds.",
    {
      min: 1,
      ignored: true,
    },
  ),
  long("remote.log.manager.copy.max.bytes.per.second", LONG_MAX, "Maximum bytes per second copied to remote storage.", {
    min: 1,
    dynamic: true,
    ignored: true,
  }),
  int("remote.log.manager.copy.quota.window.num", 11, "Number of sample windows for the remote copy quota.", {
    min: 1,
    ignored: true,
  }),
  int("remote.log.manager.copy.quota.window.size.seconds", 1, "Length of a remote copy quota window, in seconds.", {
    min: 1,
    ignored: true,
  }),
  long(
    "remote.log.manager.fetch.max.bytes.per.second",
    LONG_MAX,
    "Maximum bytes per second fetched from remote storage.",
    {
      min: 1,
      dynamic: true,
      ignored: true,
    },
  ),
  int("remote.log.manager.fetch.quota.window.num", 11, "Number of sample windows for the remote fetch quota.", {
    min: 1,
    ignored: true,
  }),
  int("remote.log.manager.fetch.quota.window.size.seconds", 1, "Length of a remote fetch quota window, in seconds.", {
    min: 1,
    ignored: true,
  }),
  int("remote.log.reader.threads", 10, "Number of threads that read remote storage.", {
    min: 1,
    dynamic: true,
    ignored: true,
  }),
  int("remote.log.reader.max.pending.tasks", 100, "Maximum number of pending remote reads.", { min: 1, ignored: true }),
  int("remote.fetch.max.wait.ms", 500, "Maximum time that a fetch waits for remote storage, in milliseconds.", {
    min: 1,
    dynamic: true,
    ignored: true,
  }),
  long(
    "remote.list.offsets.request.timeout.ms",
    30_000,
    "Maximum time that ListOffsets waits for remote storage, in milliseconds.",
    { min: 1, dynamic: true, ignored: true },
  ),
];
