/** Keeps connector secrets out of a secured worker's responses, statuses and log (CN60 to CN62). */
import { LruMap } from "@vitrine/core";
import type { Settings } from "../cluster/connector-table.ts";
import type { ResolvedSettings } from "../config/config-providers.ts";
import type { SettingFault } from "../plugin/connector.ts";
import type { PluginCatalog } from "../worker/plugin-catalog.ts";
import { HIDDEN, maskValue, redact, secretsIn } from "./find-secrets.ts";

export interface ConnectorSecrets {
  /** For a response. `config` is the connector's configuration, if `settings` are a task's. */
  mask(settings: Settings, config?: Settings): Settings;
  /** Replaces masked values by the stored ones. A value that cannot be restored is an error. */
  restore(given: Settings, stored: Settings | undefined): ResolvedSettings;
  /** Call before a connector or task runs with these settings. */
  remember(connector: string, given: Settings, resolved: Settings): void;
  /** For a message about one connector, or about any if none is named. */
  redact(text: string, connector?: string): string;
  /** For messages about a configuration that may never be stored. */
  redactorOf(given: Settings, resolved: Settings): (text: string) => string;
}

/** An unsecured worker shows configurations as they are stored, as Kafka's does. */
export const UNMASKED: ConnectorSecrets = {
  mask: (settings) => settings,
  restore: (settings) => ({ settings, errors: [] }),
  remember: () => undefined,
  redact: (text) => text,
  redactorOf: () => (text) => text,
};

/** Settings that decide which server receives a secret, or how that server is verified. */
const DESTINATION =
  /(?:^|[._-])(?:urls?|uris?|hosts?|hostnames?|servers?|endpoints?|address(?:es)?|ports?|proxy|region|bucket|tls|ssl\w*|protocol|mechanism)(?:$|[._-])|^connector\.class$|^(?:key|value|header)\.converter$/i;

const CONNECTORS_MAX = 10_000;
/** For one connector, including those of earlier configurations, with which tasks may still be stopping. */
const SECRETS_MAX = 500;

export class MaskedSecrets implements ConnectorSecrets {
  readonly #catalog: Pick<PluginCatalog, "find">;
  readonly #ofWorker: readonly string[];
  readonly #ofConnectors = new LruMap<string, readonly string[]>(CONNECTORS_MAX);

  constructor(catalog: Pick<PluginCatalog, "find">, workerSettings: Settings) {
    this.#catalog = catalog;
    this.#ofWorker = [...workerSettings].flatMap(([name, value]) => secretsIn(name, value, false));
  }

  mask(settings: Settings, config = settings): Settings {
    const isPassword = this.#passwordTest(config);
    const maskOne = (name: string, value: string) => {
      const shown = maskValue(name, value, isPassword(name));
      // A connector may copy a secret, even a resolved one, into a task setting of any name.
      return config === settings ? shown : this.redact(this.redactorOf(config, config)(shown), config.get("name"));
    };
    return new Map(Array.from(settings, ([name, value]) => [name, maskOne(name, value)]));
  }

  restore(given: Settings, stored: Settings = new Map()): ResolvedSettings {
    const shown = this.mask(stored);
    const settings = new Map(given);
    const errors: SettingFault[] = [];
    const changed = [...new Set([...given.keys(), ...shown.keys()])].find((name) => {
      const [value, before] = [given.get(name), stored.get(name)];
      const isDestination = DESTINATION.test(name) || /^\s*[\w:+]+:\/\//.test(value ?? "");
      return isDestination && value !== before && value !== shown.get(name);
    });
    for (const [setting, value] of given) {
      if (!value.includes(HIDDEN) || value === stored.get(setting)) continue;
      const reason =
        value !== shown.get(setting)
          ? `it contains ${HIDDEN}, but is not the stored value as this API shows it`
          : changed && `${changed} changed, and a stored secret is not sent to a new destination`;
      if (reason === undefined) settings.set(setting, stored.get(setting)!);
      else errors.push({ setting, message: `enter the secret in ${setting} again: ${reason}` });
    }
    return { settings, errors };
  }

  remember(connector: string, given: Settings, resolved: Settings): void {
    const secrets = new Set([...this.#secretsOf(given, resolved), ...(this.#ofConnectors.get(connector) ?? [])]);
    this.#ofConnectors.set(connector, [...secrets].slice(0, SECRETS_MAX));
  }

  redact(text: string, connector?: string): string {
    const lists = connector === undefined ? this.#ofConnectors.values() : [this.#ofConnectors.get(connector) ?? []];
    return redact(text, [this.#ofWorker, ...lists].flat());
  }

  redactorOf(given: Settings, resolved: Settings): (text: string) => string {
    const secrets = [...this.#ofWorker, ...this.#secretsOf(given, resolved)];
    return (text) => redact(text, secrets);
  }

  /** Whatever a config provider supplied counts as a secret. */
  #secretsOf(given: Settings, resolved: Settings): string[] {
    const isPassword = this.#passwordTest(given);
    return [...resolved].flatMap(([name, value]) =>
      secretsIn(name, value, isPassword(name) || value !== given.get(name)),
    );
  }

  #passwordTest(config: Settings): (name: string) => boolean {
    return (name) => {
      const prefix = /^(?:transforms|predicates)\.[^.]+\./.exec(name)?.[0] ?? "";
      const plugin =
        prefix === ""
          ? this.#catalog.find(config.get("connector.class") ?? "", "source", "sink")
          : this.#catalog.find(config.get(`${prefix}type`) ?? "", "transformation", "predicate");
      const ownName = name.slice(prefix.length);
      return (plugin?.settings ?? []).some(
        (setting) => setting.type === "password" && (setting.namePattern?.test(ownName) ?? setting.name === ownName),
      );
    };
  }
}
