export type { DiskStats } from "./writing/commit-times.ts";
export { openSqliteLogStore } from "./open-log-store.ts";
export type { SqliteDiskOptions } from "./options.ts";
export { openSqliteDisk } from "./open-disk.ts";
export type { SqliteDisk } from "./sqlite-disk.ts";
export { syncDirectory } from "./recovery/synced-files.ts";
export { LOG_FILE_GLOBS } from "./files/file-names.ts";
