/** The start-up settings that only a node's process reads, with their defaults and descriptions for the manual. */
export const NODE_SETTINGS: Readonly<Record<string, readonly [defaultValue: string | null, doc: string]>> = {
  "cluster.id": [null, "Id of the cluster, the same on every node. Required; vitrine up sets it."],
  "vitrine.admin.file": [null, "JSON file with the first administrator's credentials, which --secure writes."],
  "vitrine.admin.resources": [
    null,
    "Resources reserved for administrators, such as TOPIC:audit,GROUP:auditors. A trailing * reserves a prefix.",
  ],
  "vitrine.cluster.secret.file": [
    null,
    "File with the secret that authenticates nodes to each other: at least 16 random characters on a secured " +
      "cluster. Required; vitrine up sets it.",
  ],
  "vitrine.default.replication.factor.max": [
    "1",
    "On controllers, raises default.replication.factor to the number of registered brokers, up to this value.",
  ],
  "vitrine.durability": ["fsync", "With fsync, a write is on disk before it is acknowledged; with os, it may not be."],
  "vitrine.ephemeral": ["false", "Whether the data is disposable, and so never synced. --ephemeral sets it."],
  "vitrine.http.allowed.hosts": [null, "Comma-separated host names that HTTP accepts, like --allowed-host."],
  "vitrine.http.allowed.origins": [null, "Comma-separated browser origins that HTTP allows, like --allow-origin."],
  "vitrine.http.authentication.enable": ["false", "Whether HTTP requests need credentials. --secure sets it."],
  "vitrine.http.path.prefix": [null, "Path under which a reverse proxy serves the HTTP API, like --path-prefix."],
  "vitrine.log.file": [null, "File of the process log, instead of standard output."],
  "vitrine.log.level": ["info", "Log level of the process: debug, info, warn or error."],
  "vitrine.scrub.bytes.per.second": ["8388608", "Rate limit of the scrub, which finds corruption; 0 disables it."],
  "vitrine.shared.file.system.enable": [
    "false",
    "Whether a node starts on a network file system or a folder shared with the host, which can corrupt its data.",
  ],
};
