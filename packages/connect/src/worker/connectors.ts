/**
 * The operations behind the REST API, on connectors, tasks, statuses and plugins. Errors are returned as values with a
 * message.
 */
import { upgradeObstacle } from "@vitrine/kafka-client";
import {
  setTarget,
  configure,
  type Decision,
  type Expectation,
  patchOf,
  type CommandFailure,
  commandFailure,
  restartConnector,
  type RestartRequest,
  restartTask,
  unknownConnector,
  unmetExpectation,
} from "../cluster/commands.ts";
import { type ConnectorRow, defaultsOf, type Settings, type TargetState } from "../cluster/connector-table.ts";
import type { Unit, UnitStatus } from "../cluster/status-table.ts";
import { isCheckedOverride, overrideErrors } from "../config/client-overrides.ts";
import { resolveSettings } from "../config/config-providers.ts";
import {
  deadLetterLoopErrors,
  defaultsFor,
  defaultSinkGroup,
  negateErrors,
  readFramework,
  sinkGroup,
} from "../config/task-config.ts";
import { settingsOf, validatedSettings, type ValidatedSetting } from "../config/validate-config.ts";
import { unknownSettings } from "../config/unknown-settings.ts";
import type { SettingFault } from "../plugin/connector.ts";
import { DEFAULTS } from "../plugin/setting.ts";
import { redactStatus } from "../secrets/redact-status.ts";
import { definedNames, listedSettings, type SettingDescription } from "../thread/describe-plugin.ts";
import type { PipelineCheck } from "../thread/thread-calls.ts";
import type { ConnectWorker } from "./connect-worker.ts";
import { deleteConnector } from "./delete-connector.ts";
import type { KnownPlugin } from "./plugin-catalog.ts";
import { restoreSinkGroup } from "./sink-group.ts";
import { standbyReason, takeOver } from "./takeover.ts";
import { usesTransactions } from "./worker-settings.ts";

export type CommandResult<Value> = { readonly ok: true; readonly value: Value } | CommandFailure;

export interface ConnectorInfo {
  readonly name: string;
  readonly config: Settings;
  /** It changes with every configuration, and is never reused. */
  readonly version: number;
  readonly type: "source" | "sink" | "unknown";
  readonly target: TargetState;
  /** None while it is stopped. */
  readonly tasks: readonly Settings[];
}

export interface ConnectorStatus {
  readonly name: string;
  readonly type: ConnectorInfo["type"];
  readonly connector: UnitStatus;
  readonly tasks: readonly UnitStatus[];
}

const UNASSIGNED: UnitStatus = { state: "UNASSIGNED", workerId: "", trace: null, version: null, progress: null };

export interface Validation {
  readonly plugin: KnownPlugin;
  readonly settings: readonly ValidatedSetting[];
}

interface ConfigureOptions {
  readonly mustBeNew: boolean;
  readonly initialState: TargetState | null;
  readonly expects?: Expectation | undefined;
}

export interface Configured {
  readonly created: boolean;
  readonly info: ConnectorInfo;
}

export class Connectors {
  readonly #worker: ConnectWorker;
  readonly #changes = new Map<string, Promise<unknown>>();

  constructor(worker: ConnectWorker) {
    this.#worker = worker;
  }

  get names(): readonly string[] {
    return Array.from(this.#worker.state.connectors.rows, ({ name }) => name).toSorted();
  }

  info(name: string): CommandResult<ConnectorInfo> {
    const row = this.#worker.state.connectors.row(name);
    return row === undefined ? unknownConnector(name) : { ok: true, value: this.#infoOf(row) };
  }

  status(name: string): CommandResult<ConnectorStatus> {
    const row = this.#worker.state.connectors.row(name);
    if (row === undefined) return unknownConnector(name);
    const { tasks, type } = this.#infoOf(row);
    // A status may come from a worker that does not mask secrets.
    const redact = this.#worker.secrets.redactorOf(row.config, row.config);
    const of = (task: number | null) => redactStatus(this.#statusOf({ connector: name, task }), redact);
    return { ok: true, value: { name, type, connector: of(null), tasks: tasks.map((_own, task) => of(task)) } };
  }

  /** Validates first: a connector that cannot run is not created. */
  configure(name: string, given: Settings, options: ConfigureOptions): Promise<CommandResult<Configured>> {
    return this.#inTurn(name, options.expects, () => this.#configure(name, given, options));
  }

  async #configure(name: string, given: Settings, options: ConfigureOptions): Promise<CommandResult<Configured>> {
    const { connectors, apacheWorkers } = this.#worker.state;
    // They would run it, or fail it.
    if (apacheWorkers.arePresent) return commandFailure("conflict", standbyReason(this.#worker.config));
    const decision = configure(connectors, { name, config: given, ...options });
    if (!decision.ok) return decision;
    const { settings: config, errors: masked } = this.#worker.secrets.restore(given, connectors.row(name)?.config);
    if (masked.length > 0) return commandFailure("invalid", masked.map(({ message }) => message).join("; "));
    const validated = await this.validate(config.get("connector.class") ?? "", new Map(config).set("name", name));
    if (!validated.ok) return commandFailure("invalid", validated.message);
    const { plugin, settings } = validated.value;
    const messages = settings.flatMap(({ errors }) => errors);
    if (messages.length > 0)
      return commandFailure("invalid", `the configuration of ${name} is invalid: ${messages.join("; ")}`);
    if (connectors.row(name) === undefined)
      await restoreSinkGroup(
        this.#worker,
        name,
        plugin.type === "sink" && sinkGroup(name, config) === defaultSinkGroup(name),
      );
    const created = connectors.row(name) === undefined;
    // Another worker may have created, changed or deleted the connector meanwhile.
    const again =
      unmetExpectation(connectors, name, options.expects) ?? configure(connectors, { name, config, ...options });
    if (!again.ok) return again;
    await this.#worker.state.writeConnectors(again.records);
    const info = this.info(name);
    return info.ok ? { ok: true, value: { created, info: info.value } } : info;
  }

  patch(
    name: string,
    patch: ReadonlyMap<string, string | null>,
    expects?: Expectation,
  ): Promise<CommandResult<Configured>> {
    return this.#inTurn(name, expects, async () => {
      const row = this.#worker.state.connectors.row(name);
      if (row === undefined) return unknownConnector(name);
      // Patching the masked values subjects the stored secrets to CN61.
      const patched = patchOf(this.#worker.secrets.mask(row.config), patch);
      return this.#configure(name, patched, { mustBeNew: false, initialState: null, expects });
    });
  }

  remove(name: string, { force } = { force: false }, expects?: Expectation): Promise<CommandResult<null>> {
    return this.#inTurn(name, expects, async () => this.#execute(await deleteConnector(this.#worker, name, force)));
  }

  /** Serializes the changes of one connector, so that no patch is lost and none interrupts a deletion. */
  async #inTurn<Value>(
    name: string,
    expects: Expectation | undefined,
    change: () => Promise<CommandResult<Value>>,
  ): Promise<CommandResult<Value>> {
    const checked = async () => unmetExpectation(this.#worker.state.connectors, name, expects) ?? change();
    const done = (this.#changes.get(name) ?? Promise.resolve()).then(checked, checked);
    this.#changes.set(name, done);
    try {
      return await done;
    } finally {
      if (this.#changes.get(name) === done) this.#changes.delete(name);
    }
  }

  setTarget(name: string, target: TargetState, expects?: Expectation): Promise<CommandResult<null>> {
    return this.#inTurn(name, expects, () => this.#execute(setTarget(this.#worker.state.connectors, name, target)));
  }

  restart(name: string, request: RestartRequest, expects?: Expectation): Promise<CommandResult<null>> {
    const { connectors } = this.#worker.state;
    return this.#execute(unmetExpectation(connectors, name, expects) ?? restartConnector(connectors, name, request));
  }

  restartTask(name: string, task: number): Promise<CommandResult<null>> {
    return this.#execute(restartTask(this.#worker.state.connectors, name, task));
  }

  async takeOver(options: { readonly force: boolean }): Promise<CommandResult<null>> {
    return this.#execute(await takeOver(this.#worker, options));
  }

  topics(name: string): CommandResult<readonly string[]> {
    if (this.#worker.state.connectors.row(name) === undefined) return unknownConnector(name);
    return { ok: true, value: this.#worker.state.statuses.topicsOf(name) };
  }

  async forgetTopics(name: string): Promise<CommandResult<null>> {
    if (this.#worker.state.connectors.row(name) === undefined) return unknownConnector(name);
    await this.#worker.forgetTopics(name);
    return { ok: true, value: null };
  }

  /** Rescans `plugin.path` first. */
  async plugins(): Promise<readonly KnownPlugin[]> {
    await this.#worker.catalog.refresh();
    return this.#worker.catalog.plugins;
  }

  /** A plugin's settings, including the framework's for a connector. */
  async settingsOf(name: string): Promise<CommandResult<readonly SettingDescription[]>> {
    await this.#worker.catalog.refresh();
    const types = ["source", "sink", "converter", "transformation", "predicate"] as const;
    const plugin = this.#worker.catalog.find(name, ...types);
    if (plugin === null)
      return commandFailure("unknown", `plugin ${name} not found${this.#worker.catalog.loadFailures}`);
    const { type, settings } = plugin;
    const isConnector = type === "source" || type === "sink";
    return { ok: true, value: listedSettings(isConnector ? settingsOf(type, settings) : settings) };
  }

  async validate(className: string, sent: Settings): Promise<CommandResult<Validation>> {
    const { catalog, config, inspector, converters, engine, secrets, state } = this.#worker;
    await catalog.refresh();
    const plugin = catalog.find(className, "source", "sink");
    if (plugin === null) {
      const known = catalog.plugins.filter(({ type }) => type === "source" || type === "sink").map(({ name }) => name);
      const list = known.length === 0 ? "no connectors are installed" : `available connectors: ${known.join(", ")}`;
      return commandFailure(
        "invalid",
        `connector class ${JSON.stringify(className)} not found; ${list}${catalog.loadFailures}`,
      );
    }
    const type = plugin.type === "sink" ? "sink" : "source";
    const stored = state.connectors.row(sent.get("name") ?? "");
    const { settings: given, errors: masked } = secrets.restore(sent, stored?.config);
    const defaults = defaultsOf(given, stored);
    const withDefaults = new Map(given).set(DEFAULTS, defaults);
    const { settings, errors: unread } = resolveSettings(withDefaults, config["config.providers"]);
    let missing = [...masked, ...unread];
    const framework = readFramework(
      type,
      settings,
      defaultsFor(plugin, converters),
      (name, kind) => catalog.ref(name, kind),
      catalog.loadFailures,
    );
    const unsupported = overrideErrors(settings, engine.brokers());
    const frameworkErrors = [
      ...framework.errors,
      ...deadLetterLoopErrors(framework),
      ...negateErrors(framework, settings),
      ...unsupported,
    ];
    if (settings.get("exactly.once.support") === "required" && !usesTransactions(config, defaults))
      missing = [
        ...missing,
        {
          setting: "exactly.once.support",
          message: "this connector would not use transactions; set exactly.once.source.support=enabled on the worker",
        },
      ];
    // Any worker may get the connector's tasks, and an older one would fail them.
    const gates = [...settings].flatMap(([name, value]) =>
      [` ${name}`, ` ${name}=${value.trim().toLowerCase()}`].map((part) => [name, part] as const),
    );
    for (const [setting, part] of [["connector.class", ""] as const, ...gates]) {
      const obstacle = await upgradeObstacle(engine, `connector ${plugin.name}${part}`);
      if (obstacle !== null)
        missing.push({ setting, message: `${plugin.name}${part} cannot be used yet: ${obstacle}` });
    }
    const earlierWorker = defaults === "0.7" ? await upgradeObstacle(engine, `connector ${DEFAULTS}=0.7`) : null;
    if (earlierWorker !== null)
      missing.push({ setting: DEFAULTS, message: `the current defaults cannot be used yet: ${earlierWorker}` });
    let own: readonly SettingFault[];
    let ofPipeline: PipelineCheck | null = null;
    try {
      const [ofConnector, checked] = await Promise.all([
        inspector.call("validate", [{ plugin: { name: plugin.name, module: plugin.module }, settings }]),
        framework.errors.length > 0 ? null : inspector.call("validatePipeline", [framework.pipeline]),
      ]);
      own = [...ofConnector, ...(checked?.errors ?? [])];
      ofPipeline = checked;
    } catch (error) {
      own = [
        {
          setting: "connector.class",
          message: `${plugin.name} could not validate the configuration: ${(error as Error).message}`,
        },
      ];
    }
    const defined = settingsOf(type, plugin.settings);
    const known = [
      ...definedNames(defined, given),
      ...framework.topicCreation.uses,
      ...given.keys().filter(isCheckedOverride),
    ];
    const unknown = unknownSettings(given, {
      plugin: plugin.name,
      defined: known,
      ofPipeline: ofPipeline?.errors.length === 0 ? ofPipeline.uses : null,
      defaultConverters: defaultsFor(plugin, converters),
    });
    // The path may name the class that the body omits.
    const named = new Map([["connector.class", plugin.name], ...given]);
    const redact = secrets.redactorOf(named, settings);
    const errors = [...missing, ...frameworkErrors, ...own, ...unknown].map(({ setting, message }) => ({
      setting,
      message: redact(message),
    }));
    const shown = new Map([...secrets.mask(named)].filter(([name]) => given.has(name)));
    return { ok: true, value: { plugin, settings: validatedSettings(listedSettings(defined), shown, errors) } };
  }

  async #execute(decision: Decision): Promise<CommandResult<null>> {
    if (!decision.ok) return decision;
    await this.#worker.state.writeConnectors(decision.records);
    return { ok: true, value: null };
  }

  #statusOf(unit: Unit): UnitStatus {
    const { state, obstacle } = this.#worker;
    // A worker that stands by writes no statuses, so its last ones are outdated.
    if (obstacle !== null && !state.statuses.isOfApacheWorker(unit)) return { ...UNASSIGNED, trace: obstacle };
    return state.statuses.of(unit) ?? UNASSIGNED;
  }

  #infoOf({ name, config, configAt, target, tasks }: ConnectorRow): ConnectorInfo {
    const { catalog, secrets } = this.#worker;
    const type = catalog.find(config.get("connector.class") ?? "", "source", "sink")?.type;
    return {
      name,
      config: secrets.mask(config),
      version: configAt,
      target,
      type: type === "source" || type === "sink" ? type : "unknown",
      tasks: target === "STOPPED" ? [] : tasks.map((task) => secrets.mask(task, config)),
    };
  }
}
