/** The operations of Kafka Connect's REST API, with their status codes and bodies. */
import { objectOf, ownValue, VERSION } from "@vitrine/core";
import { ADMINISTRATOR_ONLY, type Alternative, narrowerRoute } from "@vitrine/http-server";
import type { FastifyInstance, FastifyPluginCallback, FastifyReply } from "fastify";
import type { ConnectWorker } from "../worker/connect-worker.ts";
import { ConnectorOffsets } from "../worker/connector-offsets.ts";
import { Connectors, type ConnectorStatus } from "../worker/connectors.ts";
import { beginConfigChange, recordOperation } from "./audit.ts";
import type { LogLevels } from "./log-levels.ts";
import { readConfig, readCreation, readFlag, readLogLevel, readOffsets, readPatch, readTaskId } from "./requests.ts";
import {
  definitionBody,
  infoBody,
  pluginBody,
  progressBody,
  statusBody,
  taskBody,
  validationBody,
} from "./responses.ts";
import { RestError, unwrap } from "./rest-error.ts";
import { CONDITIONAL, expectationOf, tagged } from "./versions.ts";

export interface ConnectRoutesOptions {
  readonly worker: ConnectWorker;
  readonly levels: LogLevels;
}

/** A request whose path has these parameters. */
interface Path<Parameter extends string = never> {
  Params: Readonly<Record<Parameter, string>>;
  Querystring: URLSearchParams;
}

/** A new object for each route, because hooks add to it. */
const readingBody = (config = {}) => ({ config: { skipsBodyGuard: true, ...config } });

const ONE_TASK = narrowerRoute("to restart one task, name it", "POST", "/connectors/:name/tasks/:task/restart");

/** The body of a PATCH, sent with DELETE. */
const SOME_OFFSETS: Alternative = (fields) =>
  fields.some(([name]) => /^(offset|partition)s?$/.test(name))
    ? 'to reset only some offsets, PATCH this path with {"offsets":[{"partition":PARTITION,"offset":null}]}'
    : null;

export const connectRoutes: FastifyPluginCallback<ConnectRoutesOptions> = (app, { worker, levels }, done) => {
  const connectors = new Connectors(worker);
  // A connector can read the worker's files and reach its network (CN63).
  app.addHook("onRoute", (route) => {
    route.config = Object.assign(route.config ?? {}, { permission: route.config?.permission ?? ADMINISTRATOR_ONLY });
  });
  app.get("/", () => ({ version: VERSION, commit: "vitrine", kafka_cluster_id: worker.engine.clusterId }));
  app.get("/health", { config: { permission: "public" } }, (_request, reply) => {
    if (worker.isMember) return { status: "healthy", message: "this worker has received its assignment" };
    reply.code(503);
    return { status: "starting", message: worker.obstacle ?? "this worker is joining the worker group" };
  });
  app.post<Path>("/admin/takeover", { config: { queryNames: ["force"] } }, async ({ query }, reply) => {
    unwrap(await connectors.takeOver({ force: readFlag(query, "force") }));
    return reply.code(204).send();
  });
  connectorRoutes(app, connectors, worker);
  lifecycleRoutes(app, connectors);
  taskRoutes(app, connectors);
  topicRoutes(app, connectors, worker);
  offsetRoutes(app, new ConnectorOffsets(worker));
  pluginRoutes(app, connectors);
  loggerRoutes(app, levels);
  done();
};

function connectorRoutes(app: FastifyInstance, connectors: Connectors, worker: ConnectWorker): void {
  app.get<Path>("/connectors", ({ query }) => {
    const expansions = query.getAll("expand");
    if (expansions.length === 0) return connectors.names;
    return objectOf(connectors.names.map((name) => [name, expanded(connectors, name, expansions)]));
  });
  app.post("/connectors", readingBody(), async (request, reply) => {
    const { name, config, initialState } = readCreation(request.body);
    const record = beginConfigChange(request, worker, name);
    const result = unwrap(await connectors.configure(name, config, { mustBeNew: true, initialState }));
    record();
    setCreated(reply, name);
    return infoBody(result.info);
  });
  app.get<Path<"name">>("/connectors/:name", ({ params }, reply) =>
    infoBody(tagged(reply, unwrap(connectors.info(params.name)))),
  );
  const deleting = { config: { queryNames: ["force"], ...CONDITIONAL } };
  app.delete<Path<"name">>("/connectors/:name", deleting, async (request, reply) => {
    const record = beginConfigChange(request, worker, request.params.name);
    const force = readFlag(request.query, "force");
    unwrap(await connectors.remove(request.params.name, { force }, expectationOf(request)));
    record();
    return reply.code(204).send();
  });
  app.get<Path<"name">>("/connectors/:name/config", ({ params }, reply) =>
    objectOf(tagged(reply, unwrap(connectors.info(params.name))).config),
  );
  app.put<Path<"name">>("/connectors/:name/config", readingBody(CONDITIONAL), async (request, reply) => {
    const { name } = request.params;
    const record = beginConfigChange(request, worker, name);
    const config = readConfig(request.body);
    const options = { mustBeNew: false, initialState: null, expects: expectationOf(request) };
    const result = unwrap(await connectors.configure(name, config, options));
    record();
    if (result.created) setCreated(reply, name);
    return infoBody(result.info);
  });
  app.patch<Path<"name">>("/connectors/:name/config", readingBody(CONDITIONAL), async (request) => {
    const record = beginConfigChange(request, worker, request.params.name);
    const result = unwrap(await connectors.patch(request.params.name, readPatch(request.body), expectationOf(request)));
    record();
    return infoBody(result.info);
  });
  app.get<Path<"name">>("/connectors/:name/status", ({ params }) => statusBody(unwrap(connectors.status(params.name))));
}

function lifecycleRoutes(app: FastifyInstance, connectors: Connectors): void {
  for (const [action, state, status] of [
    ["pause", "PAUSED", 202],
    ["resume", "RUNNING", 202],
    ["stop", "STOPPED", 204],
  ] as const) {
    const config = { skipsBodyGuard: action === "resume", deletesNoData: true, ...CONDITIONAL };
    app.put<Path<"name">>(`/connectors/:name/${action}`, { config }, async (request, reply) => {
      unwrap(await connectors.setTarget(request.params.name, state, expectationOf(request)));
      recordOperation(request, "state", state.toLowerCase());
      return reply.code(status).send();
    });
  }
  const config = {
    queryNames: ["includeTasks", "onlyFailed"],
    narrower: [ONE_TASK],
    deletesNoData: true,
    ...CONDITIONAL,
  };
  app.post<Path<"name">>("/connectors/:name/restart", { config }, async (request, reply) => {
    const { params, query } = request;
    const [includeTasks, onlyFailed] = [readFlag(query, "includeTasks"), readFlag(query, "onlyFailed")];
    const before = connectors.status(params.name);
    unwrap(await connectors.restart(params.name, { includeTasks, onlyFailed }, expectationOf(request)));
    recordOperation(request, "state", "restarted");
    if (!includeTasks && !onlyFailed) return reply.code(204).send();
    return reply.code(202).send(statusBody(restarting(unwrap(before), includeTasks, onlyFailed)));
  });
}

function taskRoutes(app: FastifyInstance, connectors: Connectors): void {
  app.get<Path<"name">>("/connectors/:name/tasks", ({ params }) => {
    const { name, tasks } = unwrap(connectors.info(params.name));
    return tasks.map((config, task) => ({ id: { connector: name, task }, config: objectOf(config) }));
  });
  app.get<Path<"name" | "task">>("/connectors/:name/tasks/:task/status", ({ params }) => {
    const { name, tasks } = unwrap(connectors.status(params.name));
    const id = readTaskId(params.task);
    const task = tasks[id];
    if (task === undefined) throw new RestError(404, `connector ${name} has no task ${id}`);
    return taskBody(task, id);
  });
  const options = { config: { deletesNoData: true } };
  app.post<Path<"name" | "task">>("/connectors/:name/tasks/:task/restart", options, async (request, reply) => {
    const task = readTaskId(request.params.task);
    unwrap(await connectors.restartTask(request.params.name, task));
    recordOperation(request, `task ${task}`, "restarted");
    return reply.code(204).send();
  });
}

function topicRoutes(app: FastifyInstance, connectors: Connectors, worker: ConnectWorker): void {
  const requireTracking = () => {
    if (!worker.config["topic.tracking.enable"])
      throw new RestError(403, "topic tracking is disabled: topic.tracking.enable is false");
  };
  app.get<Path<"name">>("/connectors/:name/topics", ({ params: { name } }) => {
    requireTracking();
    return objectOf([[name, { topics: unwrap(connectors.topics(name)) }]]);
  });
  app.put<Path<"name">>("/connectors/:name/topics/reset", async (request, reply) => {
    requireTracking();
    if (!worker.config["topic.tracking.allow.reset"])
      throw new RestError(403, "topic tracking reset is disabled: topic.tracking.allow.reset is false");
    unwrap(await connectors.forgetTopics(request.params.name));
    recordOperation(request, "active topics", "reset");
    return reply.code(202).send();
  });
}

function offsetRoutes(app: FastifyInstance, offsets: ConnectorOffsets): void {
  app.get<Path<"name">>("/connectors/:name/offsets", async ({ params }) => ({
    offsets: unwrap(await offsets.of(params.name)),
  }));
  app.patch<Path<"name">>("/connectors/:name/offsets", readingBody(), async (request) => {
    const { name } = request.params;
    unwrap(await offsets.alter(name, readOffsets(request.body)));
    recordOperation(request, "offsets", "altered");
    return { message: `the offsets of ${name} were altered; resume the connector to continue from them` };
  });
  app.delete<Path<"name">>("/connectors/:name/offsets", { config: { narrower: [SOME_OFFSETS] } }, async (request) => {
    const { name } = request.params;
    unwrap(await offsets.reset(name));
    recordOperation(request, "offsets", "reset");
    return { message: `the offsets of ${name} were reset; resume the connector to start from the beginning` };
  });
}

function pluginRoutes(app: FastifyInstance, connectors: Connectors): void {
  app.get<Path>("/connector-plugins", async ({ query }) => {
    const plugins = await connectors.plugins();
    const includesAll = query.get("connectorsOnly") === "false";
    return plugins.filter(({ type }) => includesAll || type === "source" || type === "sink").map(pluginBody);
  });
  app.get<Path<"plugin">>("/connector-plugins/:plugin/config", async ({ params }) =>
    unwrap(await connectors.settingsOf(params.plugin)).map(definitionBody),
  );
  const validating = readingBody({ audit: "none" });
  app.put<Path<"plugin">>("/connector-plugins/:plugin/config/validate", validating, async ({ params, body }) => {
    const config = readConfig(body);
    const { plugin, settings } = unwrap(await connectors.validate(params.plugin, config));
    const className = config.get("connector.class");
    if (className !== undefined && className !== plugin.name && !plugin.aliases.includes(className))
      throw new RestError(
        400,
        `connector.class=${className} in the request body does not match ${params.plugin} in the path`,
      );
    return validationBody(plugin.name, settings);
  });
}

function loggerRoutes(app: FastifyInstance, levels: LogLevels): void {
  app.get("/admin/loggers", () => objectOf(levels.all()));
  app.get<Path<"logger">>("/admin/loggers/:logger", ({ params }) => {
    const level = levels.of(params.logger);
    if (level === undefined) throw new RestError(404, `logger ${params.logger} not found`);
    return level;
  });
  app.put<Path<"logger">>("/admin/loggers/:logger", readingBody(), ({ params, query, body }, reply) => {
    const names = levels.set(params.logger, readLogLevel(body), Date.now());
    return query.get("scope") === "cluster" ? reply.code(204).send() : names;
  });
}

function expanded(connectors: Connectors, name: string, expansions: readonly string[]) {
  const status = () => unwrap(connectors.status(name));
  const builders = {
    status: () => statusBody(status()),
    info: () => infoBody(unwrap(connectors.info(name))),
    progress: () => progressBody(status()),
  };
  return objectOf(
    expansions.flatMap((expansion) => {
      const build = ownValue<() => unknown>(builders, expansion);
      return build === undefined ? [] : [[expansion, build()]];
    }),
  );
}

/** The response to a restart shows what was requested. The outcome appears in a later status. */
function restarting(before: ConnectorStatus, includeTasks: boolean, onlyFailed: boolean): ConnectorStatus {
  const mark = <Unit extends ConnectorStatus["connector"]>(unit: Unit): Unit =>
    onlyFailed && unit.state !== "FAILED" ? unit : { ...unit, state: "RESTARTING", trace: null };
  return { ...before, connector: mark(before.connector), tasks: includeTasks ? before.tasks.map(mark) : before.tasks };
}

function setCreated(reply: FastifyReply, name: string): void {
  reply.code(201).header("location", `/connectors/${encodeURIComponent(name)}`);
}
