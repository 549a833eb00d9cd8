/** What a supervisor needs to know about a log directory before it starts a node. Does not load SQLite. */
export { releaseBallast } from "./disk/ballast.ts";
export { FORMAT_VERSION } from "./files/file-names.ts";
export {
  adoptDirectory,
  type DirectoryOwner,
  foreignDirectoryMessage,
  peekDirectoryIdentity,
} from "./recovery/directory-identity.ts";
export { syncDirectory } from "./recovery/synced-files.ts";
