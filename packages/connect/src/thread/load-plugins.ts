/** Loads a module's plugins and checks their shape, because a third-party module may export anything. */
import { CONVERTERS } from "../converters/index.ts";
import { PREDICATES, TRANSFORMS } from "../transforms/index.ts";
import { hasName, type Plugin } from "./describe-plugin.ts";
import type { PluginRef } from "./thread-calls.ts";

const TYPES: ReadonlySet<unknown> = new Set(["source", "sink", "converter", "transformation", "predicate"]);
const BUILT_IN: readonly Plugin[] = [...CONVERTERS, ...TRANSFORMS, ...PREDICATES];

/** Throws if the module cannot be loaded or exports no plugin. */
export async function pluginsOf(module: string | null): Promise<readonly Plugin[]> {
  if (module === null) return BUILT_IN;
  const { default: exported } = (await import(module)) as { readonly default?: unknown };
  const plugins: readonly unknown[] = Array.isArray(exported) ? exported : [exported];
  for (const plugin of plugins) {
    const error = pluginError(plugin);
    if (error !== null) throw new Error(`the default export of ${module} is not a plugin: ${error}`);
  }
  return plugins as readonly Plugin[];
}

function pluginError(plugin: unknown): string | null {
  if (typeof plugin !== "object" || plugin === null) return `it is ${plugin === undefined ? "missing" : typeof plugin}`;
  const { type, name, version, config, task, create } = plugin as Partial<Record<string, unknown>>;
  if (!TYPES.has(type)) return `its type is ${JSON.stringify(type)}, not one of ${[...TYPES].join(", ")}`;
  if (typeof name !== "string" || name === "") return "it has no name";
  if (typeof version !== "string") return `${name} has no version`;
  if (type !== "converter" && (typeof config !== "object" || config === null)) return `${name} has no config`;
  const isConnector = type === "source" || type === "sink";
  if (typeof (isConnector ? task : create) !== "function")
    return `${name} has no function ${isConnector ? "task" : "create"}`;
  return null;
}

export async function findPlugin<Type extends Plugin["type"]>(
  { name, module }: PluginRef,
  ...types: readonly Type[]
): Promise<Plugin & { readonly type: Type }> {
  const plugins = await pluginsOf(module);
  const found = plugins.find((plugin) => hasName(plugin, name) && (types as readonly string[]).includes(plugin.type));
  if (found === undefined) throw new Error(`${types.join(" or ")} ${name} not found`);
  return found as Plugin & { readonly type: Type };
}
