/** `last-run.json`: the options of the latest run, which `vitrine restart` reuses (SPEC.md). */
import { readFileSync, realpathSync } from "node:fs";
import { join, resolve } from "node:path";
import { errorMessageOf, objectOf, ownValue } from "@vitrine/core";
import { commandFor, quoted } from "../command-name.ts";
import { writeAtomically } from "../data-directory/atomic-file.ts";
import type { DataDirectory } from "../data-directory/data-directory.ts";
import type { ClusterPorts } from "../layout/ports.ts";
import { isSettingVariable } from "../node/setting-variables.ts";
import { isSecuritySetting } from "../secure/secure-settings.ts";
import { availableServices, type ServiceAddresses } from "../services/services.ts";
import type { Progress } from "./progress.ts";
import type { RawUpOptions } from "./up-options.ts";

const FILE = "last-run.json";
/** Set by `vitrine restart` for the supervisor that it starts. */
export const RESTART_VARIABLE = "VITRINE_RESTARTING";

/** LR2: a copied directory keeps these. */
const LASTING = /^(?:port|allowOrigin|allowedHost|pathPrefix|rackPerBroker|restart|connectConfig|sqlConfig)$/;
const OF_LATEST_RUN = /^(?:host|insecure|advertisedHost|readyFile|attach|readOnly|commandConfig|colour)$/;
const PATH_OPTION = /(?:File|Config|Dir)$|^tls|^init$/;
const DEFAULTS = new Set(["port=8080", "host=127.0.0.1", "restart=never"]);
const SECRET_OR_ONE_TIME = /password|secret|token|unclean/;

export interface LastRun {
  readonly pid: number;
  readonly dataDir: string;
  /** Settings and connectors may have relative paths. */
  readonly cwd: string;
  readonly options: RawUpOptions;
  /** LR3: null if the value is not stored. */
  readonly variables: Readonly<Record<string, string | null>>;
  readonly ports: ClusterPorts;
  /** The latest choice of `--port 0`. */
  readonly picked?: { readonly nodes: ClusterPorts; readonly services: Readonly<Record<string, number>> } | undefined;
}

type Entry = readonly [name: string, value: string | boolean | readonly string[]];
const entriesOf = ({ stored: _stored, declared: _declared, ...options }: RawUpOptions): Entry[] =>
  Object.entries(options);
export const flagOf = (name: string) => name.replaceAll(/[A-Z]/g, "-$&").toLowerCase();
export const selectOptions = (options: RawUpOptions, isWanted: (name: string) => boolean): RawUpOptions =>
  objectOf(entriesOf(options).filter(([name]) => isWanted(name)));

export function argumentsOf(options: RawUpOptions): string[] {
  return entriesOf(options).flatMap(([name, value]) => {
    if (typeof value === "boolean") return [`--${value ? "" : "no-"}${flagOf(name)}`];
    return [value].flat().flatMap((one) => [`--${flagOf(name)}`, one]);
  });
}

export const optionWords = (options: RawUpOptions) => argumentsOf(options).map((word) => quoted(word) || '""');
export const restartCommand = (options: RawUpOptions, dataDir: string) =>
  commandFor(["restart", ...optionWords(options)].join(" "), dataDir);

export function withAbsolutePaths(options: RawUpOptions): RawUpOptions {
  const named = (text: string) => text.replace(/^(\w[\w.-]*=|)(.*)/, (_, name, path) => name + resolve(path));
  const absolute = ([name, value]: Entry): Entry => {
    if (!PATH_OPTION.test(name) || typeof value === "boolean") return [name, value];
    return [name, typeof value === "string" ? resolve(value) : value.map(named)];
  };
  return objectOf(entriesOf(options).map(absolute));
}

/** null if the file is missing or damaged, which must not prevent a start. */
export function readLastRun(dataDir: string): LastRun | null {
  try {
    const last = JSON.parse(readFileSync(join(dataDir, FILE), "utf8")) as LastRun;
    if (!last.variables || !last.ports || argumentsOf(last.options).some((word) => typeof word !== "string"))
      return null;
    const isCopy = last.dataDir !== realpathSync(dataDir);
    const options = selectOptions(last.options, (name) => LASTING.test(name) || (!isCopy && OF_LATEST_RUN.test(name)));
    return { ...last, options, ...(isCopy && { variables: {}, cwd: ".", picked: undefined }) };
  } catch {
    return null;
  }
}

/** The items of the lists in `before` that the same option's list in `now` lacks. A changed item is not lacking. */
export function replacedItems(before: RawUpOptions, now: RawUpOptions): RawUpOptions {
  const keyOf = (item: string) => item.replaceAll(/^records:|=.*|\/$/g, "");
  const given = new Map(entriesOf(now));
  const lacking = entriesOf(before).flatMap(([name, value]): Entry[] => {
    const list = given.get(name);
    if (typeof value !== "object" || typeof list !== "object") return [];
    return [[name, value.filter((item) => !list.map(keyOf).includes(keyOf(item)))]];
  });
  return objectOf(lacking);
}

export async function storedVariables(env: NodeJS.ProcessEnv): Promise<LastRun["variables"]> {
  const variables = new Map<string, string | null>();
  for (const variable of Object.keys(env).filter(isSettingVariable)) {
    const { checkSetting, environmentSettings } = await import("../node/config.ts");
    for (const [name, value] of environmentSettings({ [variable]: ownValue(env, variable) })) {
      const check = checkSetting(name, value);
      // An unknown name may be a misspelled secret.
      if (check.ok && check.effect !== "applied") continue;
      variables.set(variable, isSecuritySetting(name) || SECRET_OR_ONE_TIME.test(name) ? null : value);
    }
  }
  return objectOf(variables);
}

export type RunMemory = Awaited<ReturnType<typeof openRunMemory>>;

/** Call `save` once the cluster is ready, so that a failed start changes nothing. */
export async function openRunMemory(
  raw: RawUpOptions,
  { path, isNew }: Pick<DataDirectory, "path" | "isNew">,
  { warn }: Pick<Progress, "warn">,
  env = process.env,
) {
  const isRestart = env[RESTART_VARIABLE] !== undefined;
  const last = isNew ? null : readLastRun(path);
  const given = selectOptions(withAbsolutePaths(raw), (name) => LASTING.test(name) || OF_LATEST_RUN.test(name));
  const options = objectOf(entriesOf(given).filter((entry) => !DEFAULTS.has(entry.join("="))));
  const variables = await storedVariables(env);
  const save = (ports: ClusterPorts, addresses: ServiceAddresses) => {
    const services = objectOf(availableServices(addresses).map(({ name, url }) => [name, Number(/\d+$/.exec(url))]));
    const picked = Number(raw.port) === 0 ? { nodes: ports, services } : last?.picked;
    // Picked ports have five digits. Those of a removed broker are not replaced by any.
    const [old, now] = [last?.picked, picked].map((one) => new Set(JSON.stringify(one ?? {}).match(/\d{5}/g)));
    const taken = isRestart && !now!.isSubsetOf(old!) ? [...old!.difference(now!)] : [];
    if (taken.length > 0) warn(`Other ports replace ${taken.join(", ")}; give clients the new addresses.`);
    try {
      const place = { pid: process.pid, dataDir: realpathSync(path), cwd: process.cwd() };
      writeAtomically(join(path, FILE), { ...place, options, variables, ports, picked } satisfies LastRun);
    } catch (error) {
      warn(`Cannot write ${join(path, FILE)} (${errorMessageOf(error)}), so restart cannot reuse this run's options.`);
    }
  };
  return { save, preferredPorts: isRestart ? last?.picked : undefined };
}
