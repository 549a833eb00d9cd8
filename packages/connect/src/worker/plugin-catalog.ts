/**
 * The plugins that a configuration may name: those passed at start-up, and those currently in `connect.plugin.path`.
 */
import { CONVERTERS } from "../converters/index.ts";
import { describePlugin, isCalled, type PluginDescription } from "../thread/describe-plugin.ts";
import type { PluginRef } from "../thread/thread-calls.ts";
import { PREDICATES, TRANSFORMS } from "../transforms/index.ts";
import type { PluginDesk } from "./plugin-desk.ts";
import { modulesOfPath } from "./plugin-path.ts";

export interface KnownPlugin extends PluginDescription {
  /** null: one of our own. */
  readonly module: string | null;
}

const OWN: readonly KnownPlugin[] = [...CONVERTERS, ...TRANSFORMS, ...PREDICATES].map((plugin) => ({
  ...describePlugin(plugin),
  module: null,
}));

export interface CatalogOptions {
  /** URLs of modules that come with the worker. */
  readonly modules: readonly string[];
  readonly pluginPath: readonly string[];
  readonly desk: PluginDesk;
  /** Takes a sentence for each module that cannot be used; once. */
  readonly tell: (sentence: string) => void;
}

export class PluginCatalog {
  readonly #options: CatalogOptions;
  readonly #described = new Map<string, readonly KnownPlugin[]>();
  /** The load error of each current module that has one. */
  readonly #failures = new Map<string, string>();
  readonly #told = new Set<string>();
  #plugins: readonly KnownPlugin[] = OWN;
  #looking: Promise<void> | null = null;

  constructor(options: CatalogOptions) {
    this.#options = options;
  }

  /** As of the last look. */
  get plugins(): readonly KnownPlugin[] {
    return this.#plugins;
  }

  /** Appended to "not found" errors, because the plugin may be in a module that failed to load. Empty if none did. */
  get loadFailures(): string {
    return Array.from(this.#failures.values(), (failure) => `; ${failure}`).join("");
  }

  find(name: string, ...types: readonly PluginDescription["type"][]): KnownPlugin | null {
    return this.#plugins.find((plugin) => types.includes(plugin.type) && isCalled(plugin, name)) ?? null;
  }

  ref(name: string, ...types: readonly PluginDescription["type"][]): PluginRef | null {
    const found = this.find(name, ...types);
    return found && { name: found.name, module: found.module };
  }

  /** Looks what is there now; modules that have not changed are not asked again. */
  look(): Promise<void> {
    this.#looking ??= this.#look().finally(() => (this.#looking = null));
    return this.#looking;
  }

  async #look(): Promise<void> {
    const { modules, pluginPath } = this.#options;
    const found = modulesOfPath(pluginPath);
    for (const fault of found.faults) this.#tellOnce(fault);
    const all = [...modules, ...found.modules];
    for (const known of this.#described.keys()) {
      if (all.includes(known)) continue;
      this.#described.delete(known);
      this.#failures.delete(known);
    }
    for (const module of all)
      if (!this.#described.has(module)) this.#described.set(module, await this.#describe(module));
    this.#plugins = [...this.#described.values(), OWN].flat();
  }

  async #describe(module: string): Promise<readonly KnownPlugin[]> {
    try {
      return (await this.#options.desk.ask("describe", [module])).map((plugin) => ({ ...plugin, module }));
    } catch (error) {
      const failure = `the plugin ${module} cannot be used: ${(error as Error).message}`;
      this.#failures.set(module, failure);
      this.#tellOnce(failure);
      return [];
    }
  }

  #tellOnce(sentence: string): void {
    if (this.#told.has(sentence)) return;
    this.#told.add(sentence);
    this.#options.tell(sentence);
  }
}
