/** Parses `connection.url`. A parameter is honoured, known to be tuning only, or rejected (IO47). */

export interface PostgresAddress {
  readonly dialect: "postgresql";
  /** Tried in order. */
  readonly hosts: readonly { readonly host: string; readonly port: number }[];
  readonly database: string;
  /** By libpq's names, including `user` and `password`. */
  readonly parameters: ReadonlyMap<string, string>;
}

export interface SqliteAddress {
  readonly dialect: "sqlite";
  readonly path: string;
  readonly pragmas: ReadonlyMap<string, string>;
}

export type DatabaseAddress = PostgresAddress | SqliteAddress;

const ANY = /^/;
const INTEGER = /^\d{1,9}$/;

/** The valid values of each supported parameter. */
const POSTGRES_PARAMETERS = new Map([
  ["user", ANY],
  ["password", ANY],
  ["host", ANY],
  ["port", INTEGER],
  ["currentSchema", ANY],
  ["options", ANY],
  ["application_name", ANY],
  ["ssl", /^(?:|true|false|1|0)$/],
  ["sslmode", /^(?:disable|allow|prefer|require|no-verify|verify-ca|verify-full)$/],
  ["sslrootcert", ANY],
  ["sslcert", ANY],
  ["sslkey", ANY],
  ["sslpassword", ANY],
  ["targetServerType", /^(?:any|primary|master|secondary|slave)$/],
  ["connect_timeout", INTEGER],
  ["socketTimeout", INTEGER],
  ["statement_timeout", INTEGER],
  ["lock_timeout", INTEGER],
]);
const SYNONYMS = new Map([
  ["ApplicationName", "application_name"],
  ["connectTimeout", "connect_timeout"],
  ["loginTimeout", "connect_timeout"],
]);
/** Driver options without an effect on which data is read or written. */
const TUNING = new Set(
  `tcpKeepAlive keepalives reWriteBatchedInserts stringtype prepareThreshold preparedStatementCacheQueries
  preparedStatementCacheSizeMiB defaultRowFetchSize binaryTransfer autosave preferQueryMode assumeMinServerVersion
  loggerLevel hostRecheckSeconds uselibpqcompat fallback_application_name query_timeout
  idle_in_transaction_session_timeout charSet characterEncoding client_encoding`.split(/\s+/),
);
const SQLITE_PRAGMAS = new Map([
  ["busy_timeout", INTEGER],
  ["foreign_keys", /^(?:true|false|on|off|1|0)$/i],
  ["journal_mode", /^(?:delete|truncate|persist|wal)$/i],
  ["synchronous", /^(?:off|normal|full|extra|[0-3])$/i],
]);

/** Throws an error that never repeats the URL, which may hold a password. */
export function parseConnectionUrl(text: string): DatabaseAddress {
  const url = text.replace(/^jdbc:/, "");
  const [location, query = ""] = splitOnce(url, "?");
  if (location.startsWith("sqlite:")) {
    const path = location.replace(/^sqlite:(?:file:)?/, "");
    if (path === "" || path === ":memory:") throw new Error("must name a file, as in sqlite:/srv/shop.db");
    return { dialect: "sqlite", path, pragmas: parametersOf(query, SQLITE_PRAGMAS) };
  }
  const [, account, hostList, database = ""] =
    /^postgres(?:ql)?:\/\/(?:([^/]*)@)?([^/]*)(?:\/(.*))?$/.exec(location) ?? [];
  if (hostList === undefined) throw new Error("must begin with sqlite: or postgresql://");
  const parameters = parametersOf(query, POSTGRES_PARAMETERS);
  const [user, password] = splitOnce(account ?? "", ":");
  if (user !== "" && !parameters.has("user")) parameters.set("user", decoded(user));
  if (password !== undefined && !parameters.has("password")) parameters.set("password", decoded(password));
  const hosts = hostList.split(",").map((entry) => {
    const [, bracketed, plain, port = "5432"] = /^(?:\[(.+)\]|([^:]*))(?::(\d{1,5}))?$/.exec(entry) ?? [];
    const host = parameters.get("host") ?? bracketed ?? decoded(plain ?? "");
    const number = Number(parameters.get("port") ?? port);
    if (host === "" || number > 65_535) throw new Error("must name a host, as in postgresql://host:5432/shop");
    return { host, port: number };
  });
  return { dialect: "postgresql", hosts, database: decoded(database), parameters };
}

/** For a setting's `check`. */
export function connectionUrlProblem(text: string): string | null {
  try {
    parseConnectionUrl(text);
    return null;
  } catch (error) {
    return (error as Error).message;
  }
}

/** For messages: without user, password and parameters. */
export function describeAddress(address: DatabaseAddress): string {
  if (address.dialect === "sqlite") return address.path;
  return `PostgreSQL at ${address.hosts.map(({ host, port }) => `${host}:${port}`).join(",")}/${address.database}`;
}

function parametersOf(query: string, supported: ReadonlyMap<string, RegExp>): Map<string, string> {
  const parameters = new Map<string, string>();
  for (const [given, value] of new URLSearchParams(query)) {
    if (TUNING.has(given)) continue;
    const name = SYNONYMS.get(given) ?? given;
    const valid = supported.get(name);
    if (valid === undefined)
      throw new Error(`the parameter ${given} is not supported; supported are ${[...supported.keys()].join(", ")}`);
    if (!valid.test(value)) throw new Error(`${value} is not a valid value of the parameter ${given}`);
    parameters.set(name, value);
  }
  return parameters;
}

function splitOnce(text: string, separator: string): [string, string?] {
  const at = text.indexOf(separator);
  return at < 0 ? [text] : [text.slice(0, at), text.slice(at + 1)];
}

/** A percent sign that starts no escape is taken literally. */
function decoded(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
}
