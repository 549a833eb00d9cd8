/**
 * Config providers resolve references to external secrets, such as `${env:DB_PASSWORD}` or
 * `${file:/run/secrets.properties:db}` (CN26).
 */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { parseProperties } from "@vitrine/core";
import type { Settings } from "../cluster/connector-table.ts";
import type { SettingFault } from "../plugin/connector.ts";

export const PROVIDERS = ["env", "file", "directory"] as const;
export type Provider = (typeof PROVIDERS)[number];

const NAMED = /\$\{(env|file|directory):([^}]*)\}/g;

export interface ResolvedSettings {
  readonly settings: Settings;
  readonly errors: readonly SettingFault[];
}

/** References to providers that are not allowed remain unresolved. */
export function resolveSettings(given: Settings, allowed: readonly string[]): ResolvedSettings {
  const errors: SettingFault[] = [];
  const settings = new Map(
    Array.from(given, ([setting, text]): [string, string] => {
      const resolved = text.replaceAll(NAMED, (whole, provider: Provider, at: string) => {
        if (!allowed.includes(provider)) return whole;
        try {
          return valueAt(provider, at);
        } catch (error) {
          errors.push({ setting, message: `${setting}: ${whole} cannot be read: ${(error as Error).message}` });
          return whole;
        }
      });
      return [setting, resolved];
    }),
  );
  return { settings, errors };
}

function valueAt(provider: Provider, at: string): string {
  if (provider === "env") {
    const value = new Map(Object.entries(process.env)).get(at);
    if (value === undefined) throw new Error(`the environment variable ${at} is not set on the worker`);
    return value;
  }
  const between = at.lastIndexOf(":");
  const [path, key] = [at.slice(0, between), at.slice(between + 1)];
  if (between <= 0 || key === "") throw new Error("expected a path and a name, as PATH:NAME");
  if (provider === "directory") {
    if (/[/\\]|^\.\.?$/.test(key)) throw new Error(`${key} is not a valid file name in ${path}`);
    return readFileSync(join(path, key), "utf8").replace(/\r?\n$/, "");
  }
  const value = parseProperties(readFileSync(path, "utf8")).get(key);
  if (value === undefined) throw new Error(`${key} not found in ${path}`);
  return value;
}
