/**
 * The plugins that a configuration may name: those passed at start-up, and those currently in `connect.plugin.path`.
 */
import { CONVERTERS } from "../converters/index.ts";
import { describePlugin, hasName, type PluginDescription } from "../thread/describe-plugin.ts";
import type { PluginRef } from "../thread/thread-calls.ts";
import { PREDICATES, TRANSFORMS } from "../transforms/index.ts";
import type { PluginInspector } from "./plugin-inspector.ts";
import { modulesOfPath } from "./plugin-path.ts";

export interface KnownPlugin extends PluginDescription {
  /** Null for a built-in plugin. */
  readonly module: string | null;
}

const BUILT_IN: readonly KnownPlugin[] = [...CONVERTERS, ...TRANSFORMS, ...PREDICATES].map((plugin) => ({
  ...describePlugin(plugin),
  module: null,
}));

export interface CatalogOptions {
  /** URLs of modules that come with the worker. */
  readonly modules: readonly string[];
  readonly pluginPath: readonly string[];
  readonly inspector: PluginInspector;
  /** Called once for each unusable module. */
  readonly warn: (message: string) => void;
}

export class PluginCatalog {
  readonly #options: CatalogOptions;
  readonly #described = new Map<string, readonly KnownPlugin[]>();
  /** The load error of each current module that has one. */
  readonly #failures = new Map<string, string>();
  readonly #warned = new Set<string>();
  #plugins: readonly KnownPlugin[] = BUILT_IN;
  #refreshing: Promise<void> | null = null;

  constructor(options: CatalogOptions) {
    this.#options = options;
  }

  /** The plugins found by the last refresh. */
  get plugins(): readonly KnownPlugin[] {
    return this.#plugins;
  }

  /** Appended to "not found" errors, because the plugin may be in a module that failed to load. Empty if none did. */
  get loadFailures(): string {
    return Array.from(this.#failures.values(), (failure) => `; ${failure}`).join("");
  }

  find(name: string, ...types: readonly PluginDescription["type"][]): KnownPlugin | null {
    return this.#plugins.find((plugin) => types.includes(plugin.type) && hasName(plugin, name)) ?? null;
  }

  ref(name: string, ...types: readonly PluginDescription["type"][]): PluginRef | null {
    const found = this.find(name, ...types);
    return found && { name: found.name, module: found.module };
  }

  /** Rescans the plugin path. Unchanged modules are not loaded again. */
  refresh(): Promise<void> {
    this.#refreshing ??= this.#scan().finally(() => (this.#refreshing = null));
    return this.#refreshing;
  }

  async #scan(): Promise<void> {
    const { modules, pluginPath } = this.#options;
    const found = modulesOfPath(pluginPath);
    for (const error of found.errors) this.#warnOnce(error);
    const all = [...modules, ...found.modules];
    for (const known of this.#described.keys()) {
      if (all.includes(known)) continue;
      this.#described.delete(known);
      this.#failures.delete(known);
    }
    for (const module of all)
      if (!this.#described.has(module)) this.#described.set(module, await this.#describe(module));
    this.#plugins = [...this.#described.values(), BUILT_IN].flat();
  }

  async #describe(module: string): Promise<readonly KnownPlugin[]> {
    try {
      return (await this.#options.inspector.call("describe", [module])).map((plugin) => ({ ...plugin, module }));
    } catch (error) {
      const failure = `the plugin ${module} cannot be used: ${(error as Error).message}`;
      this.#failures.set(module, failure);
      this.#warnOnce(failure);
      return [];
    }
  }

  #warnOnce(message: string): void {
    if (this.#warned.has(message)) return;
    this.#warned.add(message);
    this.#options.warn(message);
  }
}
