/** The 28 operations of Kafka Connect's REST API, with their status codes and bodies. */
import {
  type Answer,
  ConnectorOffsets,
  Connectors,
  type ConnectorStatus,
  type ConnectWorker,
  type Refusal,
} from "@vitrine/connect";
import { objectOf, ownValue } from "@vitrine/core";
import {
  configuredBody,
  definitionBody,
  infoBody,
  pluginBody,
  progressBody,
  statusBody,
  taskBody,
  validationBody,
} from "./connect-bodies.ts";
import { membersOf, readConfig, readCreation, readOffsets, readPatch } from "./connect-requests.ts";
import { type JsonReply, type JsonRequest, JsonRefusal, type JsonRoutes } from "./json-routes.ts";
import { LOG_LEVELS, type LogLevel, type LogLevels } from "./log-levels.ts";

const STATUSES = { unknown: 404, exists: 409, invalid: 400, state: 400 } as const satisfies Record<
  Refusal["kind"],
  number
>;

export function connectRoutes(worker: ConnectWorker, levels: LogLevels, version: string): JsonRoutes {
  const connectors = new Connectors(worker);
  const offsets = new ConnectorOffsets(worker);
  const named = ({ names }: JsonRequest) => names[0]!;
  const tracked = () => {
    if (!worker.config["topic.tracking.enable"])
      throw new JsonRefusal(403, "topic tracking is disabled: topic.tracking.enable is false");
  };
  return {
    "GET /": () => ok({ version, commit: "vitrine", kafka_cluster_id: worker.engine.clusterId }),
    "GET /health": () =>
      worker.isMember
        ? ok({ status: "healthy", message: "this worker has received its assignment" })
        : { status: 503, body: { status: "starting", message: "this worker is joining the worker group" } },
    ...connectorRoutes(connectors, named),
    ...workRoutes(connectors, named),
    "GET /connectors/:name/topics": (request) => {
      tracked();
      const name = named(request);
      return ok(objectOf([[name, { topics: valueOf(connectors.topics(name)) }]]));
    },
    "PUT /connectors/:name/topics/reset": async (request) => {
      tracked();
      if (!worker.config["topic.tracking.allow.reset"])
        throw new JsonRefusal(403, "topic tracking reset is disabled: topic.tracking.allow.reset is false");
      valueOf(await connectors.forgetTopics(named(request)));
      return { status: 202 };
    },
    "GET /connectors/:name/offsets": async (request) => ok({ offsets: valueOf(await offsets.of(named(request))) }),
    "PATCH /connectors/:name/offsets": async (request) => {
      valueOf(await offsets.alter(named(request), readOffsets(request.body)));
      return ok({
        message: `the offsets of ${named(request)} were altered; resume the connector to continue from them`,
      });
    },
    "DELETE /connectors/:name/offsets": async (request) => {
      valueOf(await offsets.reset(named(request)));
      return ok({
        message: `the offsets of ${named(request)} were reset; resume the connector to start from the beginning`,
      });
    },
    ...pluginRoutes(connectors, named),
    ...loggerRoutes(levels, named),
  };
}

type Named = (request: JsonRequest) => string;

function connectorRoutes(connectors: Connectors, named: Named): JsonRoutes {
  return {
    "GET /connectors": ({ query }) => {
      const expansions = query.getAll("expand");
      if (expansions.length === 0) return ok(connectors.names);
      return ok(objectOf(connectors.names.map((name) => [name, expanded(connectors, name, expansions)])));
    },
    "POST /connectors": async ({ body }) => {
      const { name, config, initialState } = readCreation(body);
      const done = valueOf(await connectors.configure(name, config, { mustBeNew: true, initialState }));
      return { ...created(name), body: configuredBody(done) };
    },
    "GET /connectors/:name": (request) => ok(infoBody(valueOf(connectors.info(named(request))))),
    "DELETE /connectors/:name": async (request) => {
      valueOf(await connectors.remove(named(request)));
      return { status: 204 };
    },
    "GET /connectors/:name/config": (request) => ok(objectOf(valueOf(connectors.info(named(request))).config)),
    "PUT /connectors/:name/config": async (request) => {
      const name = named(request);
      const options = { mustBeNew: false, initialState: null };
      const done = valueOf(await connectors.configure(name, readConfig(request.body), options));
      return { ...(done.created ? created(name) : { status: 200 }), body: configuredBody(done) };
    },
    "PATCH /connectors/:name/config": async (request) =>
      ok(configuredBody(valueOf(await connectors.patch(named(request), readPatch(request.body))))),
    "GET /connectors/:name/status": (request) => ok(statusBody(valueOf(connectors.status(named(request))))),
  };
}

/** States, restarts and single tasks. */
function workRoutes(connectors: Connectors, named: Named): JsonRoutes {
  const taskOf = (request: JsonRequest) => {
    const number = Number(request.names[1]);
    if (!Number.isSafeInteger(number) || number < 0)
      throw new JsonRefusal(404, `${request.names[1]} is not a valid task number`);
    return number;
  };
  return {
    "PUT /connectors/:name/pause": async (request) => {
      valueOf(await connectors.aim(named(request), "PAUSED"));
      return { status: 202 };
    },
    "PUT /connectors/:name/resume": async (request) => {
      valueOf(await connectors.aim(named(request), "RUNNING"));
      return { status: 202 };
    },
    "PUT /connectors/:name/stop": async (request) => {
      valueOf(await connectors.aim(named(request), "STOPPED"));
      return { status: 204 };
    },
    "POST /connectors/:name/restart": async (request) => {
      const [includeTasks, onlyFailed] = [flag(request, "includeTasks"), flag(request, "onlyFailed")];
      const before = valueOf(connectors.status(named(request)));
      valueOf(await connectors.restart(named(request), { includeTasks, onlyFailed }));
      if (!includeTasks && !onlyFailed) return { status: 204 };
      return { status: 202, body: statusBody(restarting(before, includeTasks, onlyFailed)) };
    },
    "GET /connectors/:name/tasks": (request) => {
      const { name, tasks } = valueOf(connectors.info(named(request)));
      return ok(tasks.map((config, task) => ({ id: { connector: name, task }, config: objectOf(config) })));
    },
    "GET /connectors/:name/tasks/:task/status": (request) => {
      const { name, tasks } = valueOf(connectors.status(named(request)));
      const number = taskOf(request);
      const task = tasks[number];
      if (task === undefined) throw new JsonRefusal(404, `connector ${name} has no task ${number}`);
      return ok(taskBody(task, number));
    },
    "POST /connectors/:name/tasks/:task/restart": async (request) => {
      valueOf(await connectors.restartTask(named(request), taskOf(request)));
      return { status: 204 };
    },
  };
}

function pluginRoutes(connectors: Connectors, named: Named): JsonRoutes {
  return {
    "GET /connector-plugins": async (request) => {
      const plugins = await connectors.plugins();
      const only = request.query.get("connectorsOnly") === "false" ? null : new Set<string>(["source", "sink"]);
      return ok(plugins.filter(({ type }) => only?.has(type) !== false).map(pluginBody));
    },
    "GET /connector-plugins/:plugin/config": async (request) =>
      ok(valueOf(await connectors.settingsOf(named(request))).map(definitionBody)),
    "PUT /connector-plugins/:plugin/config/validate": async (request) => {
      const config = readConfig(request.body);
      const { plugin, settings } = valueOf(await connectors.validate(named(request), config));
      const said = config.get("connector.class");
      if (said !== undefined && said !== plugin.name && !plugin.aliases.includes(said))
        throw new JsonRefusal(
          400,
          `connector.class=${said} in the request body does not match ${named(request)} in the path`,
        );
      return ok(validationBody(plugin.name, settings));
    },
  };
}

function loggerRoutes(levels: LogLevels, named: Named): JsonRoutes {
  return {
    "GET /admin/loggers": () => ok(objectOf(levels.all())),
    "GET /admin/loggers/:logger": (request) => {
      const level = levels.of(named(request));
      if (level === undefined) throw new JsonRefusal(404, `logger ${named(request)} not found`);
      return ok(level);
    },
    "PUT /admin/loggers/:logger": (request) => {
      const { level } = membersOf(request.body, '{"level":"DEBUG"}');
      const wanted = String(level).toUpperCase();
      if (!LOG_LEVELS.includes(wanted as LogLevel))
        throw new JsonRefusal(
          404,
          `${JSON.stringify(level)} is not a valid log level; use one of ${LOG_LEVELS.join(", ")}`,
        );
      const names = levels.set(named(request), wanted as LogLevel, Date.now());
      return request.query.get("scope") === "cluster" ? { status: 204 } : ok(names);
    },
  };
}

function expanded(connectors: Connectors, name: string, expansions: readonly string[]) {
  const status = () => valueOf(connectors.status(name));
  const known = {
    status: () => statusBody(status()),
    info: () => infoBody(valueOf(connectors.info(name))),
    progress: () => progressBody(status()),
  };
  return objectOf(
    expansions.flatMap((expansion) => {
      const make = ownValue<() => unknown>(known, expansion);
      return make === undefined ? [] : [[expansion, make()]];
    }),
  );
}

/** What is asked for is said at once; how it went is in the next status. */
function restarting(before: ConnectorStatus, includeTasks: boolean, onlyFailed: boolean): ConnectorStatus {
  const again = <Of extends ConnectorStatus["connector"]>(unit: Of): Of =>
    onlyFailed && unit.state !== "FAILED" ? unit : { ...unit, state: "RESTARTING", trace: null };
  return {
    ...before,
    connector: again(before.connector),
    tasks: includeTasks ? before.tasks.map(again) : before.tasks,
  };
}

function ok(body: unknown): JsonReply {
  return { status: 200, body };
}

function created(name: string) {
  return { status: 201, headers: { location: `/connectors/${encodeURIComponent(name)}` } };
}

function flag({ query }: JsonRequest, name: string): boolean {
  return query.get(name)?.toLowerCase() === "true";
}

function valueOf<Value>(answer: Answer<Value>): Value {
  if (answer.ok) return answer.value;
  throw new JsonRefusal(STATUSES[answer.kind], answer.message);
}
