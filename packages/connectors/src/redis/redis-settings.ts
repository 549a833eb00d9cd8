/** Connection settings of both Redis connectors, named as in Redis' own Kafka connector. */
import type { ConfigOf, SettingDefs } from "@vitrine/connect/plugin";
import { unsupportedSetting } from "@vitrine/connect/plugin";
import { RetriableError } from "../retriable-error.ts";

const CONNECT_MS = 10_000;
/** A connection that is silent for this long is closed. */
const SILENCE_MS = 60_000;

const DATABASE_PARAMETERS = ["db", "database"];
/** They neither select nor route data. */
const TUNING_PARAMETERS = ["timeout", "clientname", "protocol"];

function checkUri(value: string): string | null {
  const url = URL.parse(value);
  if (url === null || !/^rediss?:$/.test(url.protocol) || url.hostname.includes(","))
    return "must be redis://host:port or rediss://host:port";
  if (url.password !== "") return "put the password into redis.password";
  const known = [...DATABASE_PARAMETERS, ...TUNING_PARAMETERS];
  const odd = [...url.searchParams.keys()].find((name) => !known.includes(name.toLowerCase()));
  if (odd !== undefined)
    return `the parameter ${odd} is not supported; use the redis.* settings, and rediss:// for TLS`;
  const databases = new Set(databasesOf(url));
  const isValid = databases.size <= 1 && [...databases].every((database) => /^\d{1,9}$/.test(database));
  return isValid ? null : `must name one database by its number, not ${[...databases].join(" and ")}`;
}

function databasesOf({ pathname, searchParams }: URL): string[] {
  const given = [...searchParams].filter(([name]) => DATABASE_PARAMETERS.includes(name.toLowerCase()));
  return [...(pathname.length > 1 ? [pathname.slice(1)] : []), ...given.map(([, value]) => value)];
}

export const REDIS_CONNECTION = {
  "redis.uri": {
    type: "string",
    doc: "The server: redis://host:6379, with /1 for another database; rediss:// for TLS.",
    default: "redis://localhost:6379",
    importance: "high",
    check: checkUri,
  },
  "redis.host": { type: "string", doc: "Replaces the host of redis.uri.", default: null, importance: "low" },
  "redis.port": {
    type: "int",
    doc: "Replaces the port of redis.uri.",
    default: null,
    min: 1,
    max: 65_535,
    importance: "low",
  },
  "redis.database": {
    type: "int",
    doc: "Replaces the database of redis.uri.",
    default: null,
    min: 0,
    importance: "low",
  },
  "redis.tls": { type: "boolean", doc: "Uses TLS, as rediss:// does.", default: false, importance: "low" },
  "redis.username": { type: "string", doc: "The user to connect as.", default: null },
  "redis.password": { type: "password", doc: "The password of that user.", default: null },
  "redis.cluster": unsupportedSetting("connect to a standalone server", "false"),
  "redis.insecure": unsupportedSetting("start the worker with the CA certificate in NODE_EXTRA_CA_CERTS", "false"),
  "redis.cacert": unsupportedSetting("start the worker with the CA certificate in NODE_EXTRA_CA_CERTS"),
  "redis.key.file": unsupportedSetting("authenticate with redis.username and redis.password"),
} as const satisfies SettingDefs;

type RedisConfig = ConfigOf<typeof REDIS_CONNECTION>;

function endpointOf(config: RedisConfig) {
  const url = new URL(config["redis.uri"]);
  return {
    host: config["redis.host"] || url.hostname.replaceAll(/[[\]]/g, "") || "localhost",
    port: config["redis.port"] ?? Number(url.port || 6379),
    database: config["redis.database"] ?? Number(databasesOf(url)[0] ?? 0),
    isTls: config["redis.tls"] || url.protocol === "rediss:",
    username: config["redis.username"] || decodeURIComponent(url.username),
  };
}

/** Replies are in RESP2, with strings as buffers. */
export async function openRedis(config: RedisConfig) {
  const { createClient, RESP_TYPES } = await import("@redis/client");
  const { host, port, database, isTls, username } = endpointOf(config);
  const password = config["redis.password"];
  // The task reconnects itself, because only it knows what to send again.
  const socket = {
    host,
    port,
    connectTimeout: CONNECT_MS,
    socketTimeout: SILENCE_MS,
    reconnectStrategy: false,
  } as const;
  const client = createClient({
    RESP: 2,
    database,
    ...(username ? { username } : {}),
    ...(password ? { password } : {}),
    socket: isTls ? { ...socket, tls: true } : socket,
    disableOfflineQueue: true,
  });
  // The next command reports it.
  client.on("error", () => undefined);
  const close = () => {
    if (client.isOpen) client.destroy();
  };
  try {
    await client.connect();
  } catch (error) {
    close();
    throw redisError(config, error);
  }
  const options = { typeMapping: { [RESP_TYPES.BLOB_STRING]: Buffer } };
  const send = (command: RedisCommand) => client.sendCommand<unknown>(command, options);
  return {
    isReady: () => client.isReady,
    close,
    send,
    /** Runs the commands atomically. The reply of a command that failed while running is its `Error`. */
    async transact(commands: readonly RedisCommand[]): Promise<readonly unknown[]> {
      const replies = await Promise.all([["MULTI"], ...commands, ["EXEC"]].map(send));
      return replies.at(-1) as readonly unknown[];
    },
  };
}

export type RedisCommand = readonly (string | Buffer)[];
export type RedisClient = Awaited<ReturnType<typeof openRedis>>;

const TRANSIENT =
  /^(?:EXECABORT .*because of: -?)?(?:LOADING|BUSY|TRYAGAIN|CLUSTERDOWN|MASTERDOWN|READONLY|OOM|MISCONF|NOREPLICAS|UNBLOCKED|ERR max number of clients)\b/;
/** Replies start with an error code; other errors come from the connection. */
const REPLY = /^[A-Z]{3,}\b/;
const ABOUT_RECORD = /^(?:WRONGTYPE|ERR (?:wrong number of arguments|string exceeds|Protocol error: invalid bulk))/;

/** Whether one record caused the error. Missing permissions, for example, would make every record a bad one. */
export function isRecordError(error: unknown): boolean {
  return ABOUT_RECORD.test((error as Error).message);
}

export function redisError(config: RedisConfig, error: unknown): Error {
  if (error instanceof RetriableError) return error;
  const { host, port } = endpointOf(config);
  const { message, code } = error as NodeJS.ErrnoException;
  const text = `Redis at ${host}:${port}: ${message || code || String(error)}`;
  const isPermanent = code === undefined && REPLY.test(message) && !TRANSIENT.test(message);
  return isPermanent ? new Error(text, { cause: error }) : new RetriableError(text);
}
