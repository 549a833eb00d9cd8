/** The connector statements. Kafka Connect authorizes them, because they reach its REST API as the caller. */
import { errorMessageOf, objectOf } from "@vitrine/core";
import { actorHeaders } from "@vitrine/http-server";
import { type ErrorCode, type Position, SqlError } from "../language/errors.ts";
import type { Listing, StatementOf } from "../language/statement.ts";
import type { Session } from "../server/caller.ts";
import type { RestContext } from "./context.ts";
import { type Entity, warningEntity } from "./entities.ts";

/** The first request starts the worker, and validating a connector may contact its external system. */
const RESPONSE_MS = 90_000;
const ERROR_CODE_BY_STATUS: ReadonlyMap<number, ErrorCode> = new Map([
  [401, "forbidden"],
  [403, "forbidden"],
  [404, "notFound"],
  [503, "notReady"],
]);

interface ConnectorInfo {
  readonly config: Readonly<Record<string, string>>;
  readonly type: string;
}

interface ConnectorStatus {
  readonly connector: { readonly state: string };
  readonly tasks: readonly { readonly state: string }[];
}

export class ConnectorStatements {
  readonly #context: RestContext;
  readonly #session: Session;
  readonly #at: Position;

  constructor(context: RestContext, session: Session, at: Position) {
    this.#context = context;
    this.#session = session;
    this.#at = at;
  }

  async create({
    name: { name },
    properties,
    direction,
    ifNotExists,
  }: StatementOf<"createConnector">): Promise<Entity> {
    if ((await this.#find(pathOf(name))) !== null) {
      if (ifNotExists) return warningEntity(`Connector ${name} already exists.`);
      throw new SqlError(`connector ${name} already exists; drop it first, or add IF NOT EXISTS`, this.#at);
    }
    const config = objectOf(properties.map((property) => [property.name, property.value]));
    const className = properties.find((property) => property.name === "connector.class");
    if (className === undefined)
      throw new SqlError("the WITH clause needs 'connector.class', in quotes; see SHOW CONNECTOR PLUGINS", this.#at);
    // Connect also accepts a class name without its package.
    const plugin = (await this.#plugins()).find((one) => `.${one.class}`.endsWith(`.${className.value}`));
    const type = plugin?.type.toUpperCase();
    if (type !== undefined && type !== direction)
      throw new SqlError(`${className.value} is a ${type} connector; use CREATE ${type} CONNECTOR`, className.at);
    return { "@type": "connector_info", info: await this.#call("POST", "/connectors", { name, config }) };
  }

  async drop({ name: { name }, ifExists }: StatementOf<"dropConnector">): Promise<Entity> {
    if (ifExists && (await this.#find(pathOf(name))) === null)
      return warningEntity(`Connector ${name} does not exist.`);
    await this.#call("DELETE", pathOf(name));
    return { "@type": "drop_connector", connectorName: name };
  }

  async describe(name: string): Promise<Entity> {
    const path = pathOf(name);
    const info = await this.#call<ConnectorInfo>("GET", path);
    const [status, used, { sources }] = await Promise.all([
      this.#find<ConnectorStatus>(`${path}/status`),
      this.#find<Record<string, { readonly topics: readonly string[] }>>(`${path}/topics`),
      this.#context.service.overview(this.#session.caller),
    ]);
    const topics = Object.values(used ?? {})[0]?.topics ?? [];
    return {
      "@type": "connector_description",
      connectorClass: info.config["connector.class"],
      // A connector has no status until a worker has started it.
      status: status ?? { name, connector: { state: "UNASSIGNED" }, tasks: [], type: info.type },
      sources: sources
        .filter(({ topic }) => topics.includes(topic))
        .map((source) => ({ name: source.name, topic: source.topic, type: source.kind })),
      topics,
    };
  }

  async list(listing: Listing): Promise<Entity> {
    if (listing === "CONNECTOR PLUGINS") {
      const plugins = await this.#plugins();
      const connectorsPlugins = plugins.map(({ class: className, type, version }) => ({ className, type, version }));
      return { "@type": "connector_plugins_list", connectorsPlugins };
    }
    type Expanded = Record<string, { readonly info?: ConnectorInfo; readonly status?: ConnectorStatus }>;
    const all = await this.#call<Expanded>("GET", "/connectors?expand=info&expand=status");
    const connectors = Object.entries(all)
      .filter(([, { info }]) => listing === "CONNECTORS" || listing === `${info?.type.toUpperCase()} CONNECTORS`)
      .toSorted(([a], [b]) => (a < b ? -1 : 1))
      .map(([name, { info, status }]) => ({
        name,
        type: info?.type ?? "unknown",
        className: info?.config["connector.class"] ?? null,
        state: stateText(status),
      }));
    return { "@type": "connector_list", connectors };
  }

  #plugins() {
    type Plugin = { readonly class: string; readonly type: string; readonly version: string };
    return this.#call<readonly Plugin[]>("GET", "/connector-plugins");
  }

  async #find<Body>(path: string): Promise<Body | null> {
    try {
      return await this.#call<Body>("GET", path);
    } catch (error) {
      if (error instanceof SqlError && error.code === "notFound") return null;
      throw error;
    }
  }

  async #call<Body>(method: string, path: string, body?: object): Promise<Body> {
    const { connect } = this.#context;
    if (connect === null)
      throw new SqlError("this SQL server has no Kafka Connect worker; set ksql.connect.url in its settings", this.#at);
    const signal = AbortSignal.any([this.#session.signal, AbortSignal.timeout(RESPONSE_MS)]);
    const headers = { ...actorHeaders(this.#session.actor), ...(body && { "content-type": "application/json" }) };
    const init = { method, signal, headers, ...(body && { body: JSON.stringify(body) }) };
    let response: Response;
    let parsed: unknown;
    try {
      response = await connect(this.#session.caller.principal, path, { ...init, redirect: "manual" });
      parsed = JSON.parse((await response.text()) || "{}");
    } catch (error) {
      this.#session.signal.throwIfAborted();
      throw new SqlError(`the request to Kafka Connect failed: ${errorMessageOf(error)}`, this.#at, "notReady");
    }
    if (response.ok) return parsed as Body;
    const { status } = response;
    const { message, detail } = (parsed ?? {}) as { readonly message?: string; readonly detail?: string };
    const code = ERROR_CODE_BY_STATUS.get(status) ?? (status >= 500 ? "serverError" : "badStatement");
    throw new SqlError(`Kafka Connect: ${message ?? detail ?? `status ${status}`}`, this.#at, code);
  }
}

function pathOf(name: string): string {
  // A URL parser would resolve these, even if they were percent-encoded.
  if (/^\.{0,2}$/.test(name)) throw new SqlError(`"${name}" is not a valid connector name`);
  return `/connectors/${encodeURIComponent(name.toWellFormed())}`;
}

function stateText(status: ConnectorStatus | undefined): string {
  if (status === undefined) return "UNASSIGNED";
  const running = status.tasks.filter(({ state }) => state === "RUNNING").length;
  const isStalled = status.connector.state === "RUNNING" && running === 0 && status.tasks.length > 0;
  return `${isStalled ? "WARNING" : status.connector.state} (${running}/${status.tasks.length} tasks RUNNING)`;
}
