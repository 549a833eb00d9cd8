/** Connects the command topic, the statements and the queries of one server. */
import { setMaxListeners } from "node:events";
import { join } from "node:path";
import type { ServiceWork } from "@vitrine/api";
import { Admin, Backoff, Producer } from "@vitrine/kafka-client";
import { isAdministrator, UNRESTRICTED } from "@vitrine/security";
import { type Position, SqlError } from "../language/errors.ts";
import type { StatementOf, StatementText } from "../language/statement.ts";
import { UserQuotas } from "../quotas/user-quotas.ts";
import { Rebuilder } from "../rebuild/rebuilder.ts";
import { deadLetterTopicOf } from "../topology/problems.ts";
import { type Access, isCreator, mayChange, requireAdministrator } from "./authorization.ts";
import { type Caller, type Session, sessionOf } from "./caller.ts";
import { CatalogWriter } from "./catalog-writer.ts";
import { checkScript } from "./check-script.ts";
import { Cleanup } from "./cleanup.ts";
import { CommandLog } from "./command-log.ts";
import { ColumnFollower } from "./follow-columns.ts";
import { type InsertOutput, insertValues, openInserts } from "./inserts.ts";
import { CATALOG_TIMEOUT_MS, COMMAND_WAIT_MS, INSERT_TIMEOUT_MS, PERMISSION_CHECK_INTERVAL_MS } from "./limits.ts";
import { describeFunction, describeSource, listFunctions, listQueries, listTypes, show } from "./listings.ts";
import { OpenReads } from "./open-reads.ts";
import { queriesOf, transferQueries } from "./ownership.ts";
import { parseIn } from "./parse-in.ts";
import { inferTopic } from "./plan-select.ts";
import { prepareTermination } from "./prepare-control.ts";
import { isChange, prepare } from "./prepare.ts";
import { checkProperty, Properties } from "./properties.ts";
import type { ApplicationHost } from "./query-application.ts";
import { explainQuery, explainStatement, type QueryContext, reportQuery } from "./query-descriptions.ts";
import { discardReadState, type RestartParts, startStopped, stopForRestart } from "./restarts.ts";
import type { CommandStatus, StatementOutcome, StatementResult } from "./results.ts";
import type { ParsedStatement, ServiceHealth, SqlService, SqlServiceOptions } from "./service.ts";
import { changeSession, isSessionStatement } from "./session-statements.ts";
import { SourceConnectors } from "./source-connectors.ts";
import { requireSource, visibleSources } from "./statement-context.ts";
import { Supervisor } from "./supervisor.ts";
import { toSqlError } from "./to-sql-error.ts";
import { TransientQueries } from "./transient-queries.ts";
import { rejectUndeclaredTopic } from "./undeclared-topics.ts";
import { inputTopicsOf } from "./upstream-queries.ts";

const DEFAULT_SERVICE_ID = "default_";
const NOT_EPHEMERAL =
  "only the SQL service of a cluster started with --ephemeral can be cleared; use REBUILD to recompute a query";
const NO_PLANNED_TOPICS = new Map<string, null>();

/** Returns at once, and reads the command topic in the background. Throws if an option is invalid. */
export function openSqlService(options: SqlServiceOptions): SqlService {
  return new Service(options);
}

class Service implements SqlService {
  readonly serviceId: string;
  readonly #host: ApplicationHost;
  readonly #admin: Admin;
  readonly #output: InsertOutput;
  readonly #onWork: (hasWork: boolean) => void;
  readonly #permissionsOf: SqlServiceOptions["permissionsOf"];
  readonly #isEphemeral: boolean;
  readonly #closing = new AbortController();
  readonly #serverProperties: Properties;
  readonly #commands: CommandLog;
  readonly #supervisor: Supervisor;
  readonly #cleanup: Cleanup;
  readonly #writer: CatalogWriter;
  readonly #rebuilder: Rebuilder;
  readonly #follower: ColumnFollower;
  readonly #connectors: SourceConnectors;
  readonly #reads: OpenReads;
  readonly #transient: TransientQueries;
  /** The server's properties with those of ALTER SYSTEM. */
  #defaults: Properties;
  #hasWork: boolean | null = null;

  constructor(options: SqlServiceOptions) {
    const { engine, registry, serviceId = DEFAULT_SERVICE_ID, log = () => undefined, properties = new Map() } = options;
    if (!/^[\w.-]{1,64}$/.test(serviceId))
      throw new SqlError(
        `the service id must be 1 to 64 letters, digits, dots, hyphens and underscores; got '${serviceId}'`,
      );
    for (const [name, value] of properties) {
      const warning = checkProperty(name, value);
      if (warning !== null) log("warn", warning);
    }
    const { permissionsOf, permissionCheckIntervalMs = PERMISSION_CHECK_INTERVAL_MS } = options;
    const { signal } = this.#closing;
    setMaxListeners(0, signal);
    const stateDir = join(options.stateDir, `service-${serviceId}`);
    const quotas = new UserQuotas(engine, signal);
    if (options.appliesUserQuotas === true) void quotas.follow(permissionCheckIntervalMs, (text) => log("warn", text));
    const host = { serviceId, engine, registry, quotas, log, stateDir: join(stateDir, "queries") };
    this.serviceId = serviceId;
    this.#host = host;
    this.#permissionsOf = permissionsOf;
    this.#isEphemeral = options.isEphemeral === true;
    this.#admin = new Admin(engine);
    const producer = new Producer(engine, { deliveryTimeoutMs: INSERT_TIMEOUT_MS });
    this.#output = { producer, onWritten: (topic) => this.#transient.views.noteWrite(topic) };
    this.#onWork = options.onWork ?? (() => undefined);
    this.#defaults = this.#serverProperties = new Properties().with("server", properties);
    this.#commands = new CommandLog(engine, `_vitrine-sql-${serviceId}-commands`, signal, () => this.#reconcile());
    this.#supervisor = new Supervisor({ ...host, permissionsOf, permissionCheckIntervalMs }, this.#output.onWritten);
    this.#cleanup = new Cleanup(host, this.#commands, this.#supervisor, signal);
    this.#writer = new CatalogWriter(host, this.#commands, this.#supervisor, this.#cleanup);
    this.#rebuilder = new Rebuilder({
      host,
      commands: this.#commands,
      // The statement was authorized when the rebuild began.
      partsFor: (principal, stop) => this.#restartParts(sessionOf({ principal, permissions: UNRESTRICTED }, stop)),
    });
    this.#follower = new ColumnFollower({
      supervisor: this.#supervisor,
      writer: this.#writer,
      contextOf: (session) => this.#contextOf(session),
      closing: signal,
      permissionsOf,
      log,
    });
    this.#connectors = new SourceConnectors(this.#admin, signal);
    this.#reads = new OpenReads(permissionCheckIntervalMs);
    const creatorOf = (source: string) => this.#commands.state.sources.get(source)?.creator;
    this.#transient = new TransientQueries({ engine, registry, stateDir, creatorOf }, this.#reads);
    const begin = async () => void this.#commands.follow();
    if (options.deferWork === undefined) void begin();
    else options.deferWork(begin);
  }

  health(): ServiceHealth {
    const { problem, hasLoaded, state } = this.#commands;
    if (state.isTerminated) return { state: "TERMINATED", problem };
    return { state: problem !== null ? "DEGRADED" : hasLoaded ? "RUNNING" : "STARTING", problem };
  }

  report(): ServiceWork {
    const { hasLoaded, state } = this.#commands;
    if (!hasLoaded) return {};
    const queries = Array.from(state.queries.values(), (query) => reportQuery(query, this.#supervisor));
    return { sql: { groupPrefix: `_vitrine-sql-${this.serviceId}-`, queries } };
  }

  async parse(text: StatementText, session: Session): Promise<ParsedStatement> {
    try {
      if (this.#commands.hasLoaded) return { statement: parseIn(text, this.#contextOf(session)), text: text.text };
    } catch {
      // Another server may have just created a type that the statement uses.
    }
    await this.#refresh();
    return { statement: parseIn(text, this.#contextOf(session)), text: text.text };
  }

  execute(parsed: ParsedStatement, session: Session): Promise<StatementResult> {
    const { statement, text } = parsed;
    return this.#serve(statement.at, async () => {
      const warnings = this.checkProperties(session.properties);
      if (isSessionStatement(statement))
        return { kind: "session", warnings: changeSession(statement, this.#contextOf(session)) };
      const terminated = statement.kind === "control" ? this.#terminatePushQuery(statement, session.caller) : null;
      if (terminated !== null) return { ...terminated, warnings };
      if (isChange(statement)) {
        const contextOf = () => this.#contextOf(session);
        const result = await this.#writer.change(text, contextOf, (context) => prepare(statement, context));
        if (statement.kind === "control" && statement.action === "RESUME") await this.#startResumed(statement, session);
        return { ...result, warnings: [...warnings, ...result.warnings] };
      }
      await this.#refresh();
      const { problem } = this.#commands;
      const outcome = await this.#inspect(parsed, this.#contextOf(session));
      return { ...outcome, warnings: problem === null ? warnings : [...warnings, problem] };
    });
  }

  query({ statement, text }: ParsedStatement<StatementOf<"select">>, session: Session) {
    return this.#serve(statement.at, async () => {
      this.checkProperties(session.properties);
      // A lookup by key must not wait for the broker, so the followed catalog suffices if it has the names.
      const { state, hasLoaded } = this.#commands;
      if (!hasLoaded || statement.query.sources.some(({ name }) => !state.sources.has(name))) await this.#refresh();
      return this.#transient.start(statement.query, text, this.#contextOf(session));
    });
  }

  subscribe(table: string, cursor: string | null, session: Session) {
    return this.#serve(undefined, async () => {
      await this.#refresh();
      return this.#transient.subscribe(table, cursor, this.#contextOf(session));
    });
  }

  leaseTopic(topic: string, sql: string, session: Session) {
    const { state } = this.#commands;
    // The brokers reserve a query's dead-letter topic, but it has only what the readers of its input could see.
    const query = state.queries
      .values()
      .find(({ definition }) => deadLetterTopicOf(definition.applicationId) === topic);
    const read = query === undefined ? [topic] : inputTopicsOf(query.definition, state);
    const access = read.map((name): Access => ["READ", "TOPIC", name]);
    const request = { kind: "push", sql, sources: [], access, plan: null } as const;
    const engine = this.#host.quotas.engineFor(session.caller.principal);
    return { ...this.#reads.open(request, session, this.#defaults), engine };
  }

  closeQuery(id: string, caller: Caller): void {
    const read = this.#reads.find(id, caller);
    if (read === undefined) throw new SqlError(`query ${id} is not open on this server`, undefined, "badRequest");
    read.end();
  }

  openInserts(target: string, session: Session) {
    return this.#serve(undefined, async () => {
      await this.#refresh();
      return openInserts(target, this.#contextOf(session), this.#output, () => this.#commands.state);
    });
  }

  async check(script: string, session: Session) {
    await this.#refresh();
    return checkScript(script, this.#contextOf(session), this.#serverProperties);
  }

  checkProperties(properties: ReadonlyMap<string, string | null>): string[] {
    return [...properties].flatMap(([name, value]) => this.#defaults.checkOverride(name, value) ?? []);
  }

  async awaitCommand(sequenceNumber: number, signal: AbortSignal): Promise<void> {
    const backoff = new Backoff({ timeoutMs: COMMAND_WAIT_MS, signal });
    while (this.#commands.nextOffset <= sequenceNumber) {
      await this.#commands.sync();
      if (this.#commands.nextOffset > sequenceNumber || (await backoff.wait())) continue;
      const reason = `command ${sequenceNumber} does not exist yet; the last one is ${this.#commands.nextOffset - 1}`;
      throw new SqlError(this.#commands.problem ?? reason, undefined, "catchUpTimeout");
    }
  }

  async commandStatuses(caller: Caller) {
    await this.#refresh();
    const { commands, queries } = this.#commands.state;
    const seesAll = isAdministrator(caller.permissions);
    const statuses = new Map<string, CommandStatus>();
    for (const { commandId, creator, message, queryId } of commands.values()) {
      const status = queryId === null || queries.has(queryId) ? "SUCCESS" : "TERMINATED";
      if (seesAll || isCreator(caller, creator)) statuses.set(commandId, { status, message, queryId });
    }
    return statuses;
  }

  async overview(caller: Caller) {
    await this.#refresh();
    await this.#supervisor.refreshNotices(this.#commands.state.queries.values());
    const context = this.#contextOf(sessionOf(caller, this.#closing.signal));
    return {
      sources: visibleSources(context).map(({ definition }) => definition),
      types: listTypes(context),
      functions: listFunctions(),
      queries: listQueries(context),
    };
  }

  inferTopic(topic: string, session: Session) {
    return this.#serve(undefined, () => inferTopic(topic, this.#contextOf(session)));
  }

  ownedQueries(user: string, to: string | null, session: Session) {
    return this.#serve(undefined, async () => {
      await this.#commands.sync();
      const contextOf = () => this.#contextOf(session);
      const queries = queriesOf(user, contextOf());
      if (to !== null)
        await transferQueries(queries, to, { writer: this.#writer, permissionsOf: this.#permissionsOf, contextOf });
      return queries.map(({ definition }) => definition.id);
    });
  }

  clear(step: "begin" | "end", session: Session) {
    return this.#serve(undefined, async () => {
      requireAdministrator(session.caller, "reset the state of all queries");
      // Without a clear between the steps, the queries would write their results again.
      if (!this.#isEphemeral) throw new SqlError(NOT_EPHEMERAL, undefined, "badRequest");
      const parts = this.#restartParts(session);
      if (step === "begin") return stopForRestart(() => true, parts);
      await this.#commands.sync();
      await startStopped(() => true, parts);
      await discardReadState(parts);
      await this.#transient.views.rebuilt(session.signal);
    });
  }

  terminateCluster(patterns: readonly string[], session: Session) {
    return this.#serve(undefined, async () => {
      const contextOf = () => this.#contextOf(session);
      await this.#writer.change("TERMINATE CLUSTER;", contextOf, (context) => prepareTermination(patterns, context));
      // What remains after this time is deleted in the background.
      const backoff = new Backoff({ timeoutMs: CATALOG_TIMEOUT_MS, backoffMs: 100, signal: this.#closing.signal });
      while (!(await this.#cleanup.sweep()) && (await backoff.wait()));
      await this.#commands.sync();
    });
  }

  async close(): Promise<void> {
    this.#closing.abort();
    this.#rebuilder.close();
    this.#reads.close();
    this.#transient.close();
    await Promise.all([this.#supervisor.close(), this.#cleanup.sweep()]);
  }

  async #serve<Result>(at: Position | undefined, run: () => Promise<Result>): Promise<Result> {
    if (this.#closing.signal.aborted) throw new SqlError("the SQL server is shutting down", undefined, "shuttingDown");
    try {
      return await run();
    } catch (error) {
      throw toSqlError(error, at);
    }
  }

  /** While the command topic is unavailable, statements that change nothing use the last known catalog. */
  async #refresh(): Promise<void> {
    const commands = this.#commands;
    if (!commands.hasLoaded) await commands.sync();
    else if (commands.problem === null) await commands.sync().catch(() => undefined);
  }

  #contextOf(session: Session): QueryContext {
    return {
      host: this.#host,
      admin: this.#admin,
      state: this.#commands.state,
      session,
      properties: session.properties.size === 0 ? this.#defaults : this.#defaults.with("session", session.properties),
      sharedProperties: this.#defaults,
      plannedTopics: NO_PLANNED_TOPICS,
      supervisor: this.#supervisor,
      reads: this.#reads,
      rebuilder: this.#rebuilder,
      connectors: this.#connectors,
    };
  }

  #restartParts(session: Session): RestartParts {
    return { writer: this.#writer, cleanup: this.#cleanup, contextOf: () => this.#contextOf(session) };
  }

  /** RESUME completes a restart whose second step never came (XC8). */
  #startResumed({ query: name }: StatementOf<"control">, session: Session): Promise<void> {
    return startStopped(
      ({ creator, definition: { id, plan } }) =>
        name === null ? mayChange(session.caller, creator, plan.sink.topic) : id === name.name.toUpperCase(),
      this.#restartParts(session),
    );
  }

  /** Push queries are local, so ending one needs no command. */
  #terminatePushQuery({ action, query }: StatementOf<"control">, caller: Caller): StatementOutcome | null {
    if (query === null) {
      const error = new SqlError("the query was terminated by a TERMINATE statement");
      if (action === "TERMINATE") for (const read of this.#reads.visibleTo(caller)) read.end(error);
      return null;
    }
    const read = this.#reads.find(query.name, caller);
    if (read === undefined) return null;
    if (action !== "TERMINATE")
      throw new SqlError(`${action} applies only to persistent queries; use TERMINATE`, query.at);
    // Clients close their own queries this way, and some crash if the stream then ends with an error.
    read.end();
    const status = { status: "SUCCESS", message: "Query terminated", queryId: null } as const;
    return { kind: "command", commandId: `terminate/${read.id}/execute`, sequenceNumber: -1, ...status };
  }

  async #inspect({ statement }: ParsedStatement, context: QueryContext): Promise<StatementOutcome> {
    const { kind, at } = statement;
    if (kind === "insertValues")
      return { kind: "inserted", rows: await insertValues(statement, context, this.#output) };
    await this.#supervisor.refreshNotices(context.state.queries.values());
    if (kind === "show") return show(statement, context);
    if (kind === "describe") {
      const { name, isExtended } = statement;
      await rejectUndeclaredTopic(name, context);
      const description = await describeSource(requireSource(context, name), isExtended, context);
      return { kind: "sourceDescription", description, isExtended };
    }
    if (kind === "describeFunction")
      return { kind: "functionDescription", description: describeFunction(statement.name) };
    if (kind === "explainQuery")
      return { kind: "queryDescription", description: explainQuery(statement.name, context) };
    if (kind === "explain")
      return { kind: "queryDescription", description: await explainStatement(statement, context) };
    if (kind === "runScript")
      throw new SqlError("RUN SCRIPT names a file of the client; send the file's text, or use vitrine sql", at);
    if (kind === "select" || kind === "print")
      throw new SqlError(
        `${kind.toUpperCase()} returns rows; send it to /query, /query-stream or /sql`,
        at,
        "wrongEndpoint",
      );
    throw new TypeError(`the HTTP layer runs ${kind} statements`);
  }

  #reconcile(): void {
    if (this.#closing.signal.aborted) return;
    const { state, problem } = this.#commands;
    if (problem !== null) this.#host.log("error", problem);
    const lost = this.#supervisor.applicationIdsMissingFrom(state);
    if (lost.length > 0)
      this.#host.log(
        "warn",
        `topic ${this.#commands.topic} was deleted or truncated, so these queries have stopped; their groups and ` +
          `internal topics remain until you delete them: ${lost.join(", ")}`,
      );
    this.#defaults = this.#serverProperties.with("system", state.systemProperties);
    this.#supervisor.reconcile(state, this.#defaults);
    this.#transient.reconcile(state);
    this.#rebuilder.reconcile(state);
    this.#follower.reconcile(state);
    this.#cleanup.request();
    const hasWork = state.queries.size > 0;
    if (hasWork !== this.#hasWork) this.#onWork((this.#hasWork = hasWork));
  }
}
