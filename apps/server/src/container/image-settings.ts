/** Collects broker settings as Kafka's images do: a mounted file, overridden by `KAFKA_*` variables. */
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { usedNodeDirectories } from "../data-directory/node-directory.ts";
import { parseProperties, compareText, errorMessageOf, ownValue } from "@vitrine/core";
import { errorCodeOf, type Outcome, failure } from "../outcome.ts";
import { readStartScriptState } from "./start-scripts.ts";
import { chooseDataDir, type Mount, mountOf, parseMounts, VOLUME } from "./variables/mounts.ts";

export interface ImageSetting {
  readonly value: string;
  /** What the user wrote, for messages: the variable, or the property and its file. */
  readonly source: string;
}

/** By Kafka's setting name. */
export type ImageSettings = ReadonlyMap<string, ImageSetting>;

export type Environment = Readonly<Record<string, string | undefined>>;

const MOUNTED_FILE = "/mnt/shared/config/server.properties";
export const BITNAMI_CONFIG_DIRS = ["/bitnami/kafka/config", "/opt/bitnami/kafka/config"];
/** Read only if they are mounted, because the image may have a sample file there. */
const OTHER_FILES = [...BITNAMI_CONFIG_DIRS, "/opt/kafka/config"].map((dir) => `${dir}/server.properties`);
/** CV1: the settings for which `KAFKA_X` overrides `KAFKA_CFG_X`. */
const PREFERS_SHORT_NAME =
  /\.id$|listeners$|listener\.name$|protocol\.map$|quorum\.voters$|^process\.roles$|^log\.dirs$/;
/** One underscore is a period, two are an underscore, three are a hyphen. */
const SEPARATORS = [".", "_", "-"];
const SECRETS = "/etc/kafka/secrets";
/** The image's variables that name a file in SECRETS: a store, or the password of one. */
const SECRET_FILES = new Map([
  ["ssl.keystore.filename", "ssl.keystore.location"],
  ["ssl.truststore.filename", "ssl.truststore.location"],
  ["ssl.keystore.credentials", "ssl.keystore.password"],
  ["ssl.truststore.credentials", "ssl.truststore.password"],
  ["ssl.key.credentials", "ssl.key.password"],
]);

/** Replaces the variables that name a file in SECRETS with the settings that they stand for. */
export function withSecretFiles(settings: ImageSettings): Outcome<ImageSettings> {
  const resolved = new Map(settings);
  for (const [name, setting] of SECRET_FILES) {
    const given = settings.get(name);
    if (given === undefined) continue;
    const path = join(SECRETS, given.value);
    try {
      const value = setting.endsWith(".location") ? path : readFileSync(path, "utf8").replace(/\r?\n$/, "");
      resolved.set(setting, { value, source: given.source }).delete(name);
    } catch (error) {
      return failure(`${given.source}: cannot read ${path} (${errorCodeOf(error)}); mount the file there.`);
    }
  }
  return { ok: true, value: resolved };
}

export function readImageSettings(env: Environment): Outcome<ImageSettings> {
  const mounts = readMounts();
  const file = [MOUNTED_FILE, ...OTHER_FILES.filter((path) => mountOf(mounts, path))].find(existsSync) ?? MOUNTED_FILE;
  let text = "";
  try {
    text = readFileSync(file, "utf8");
  } catch (error) {
    if (errorCodeOf(error) !== "ENOENT") return failure(`Cannot read ${file}: ${errorMessageOf(error)}`);
  }
  const settings = new Map(imageSettings(env, text));
  // Earlier releases did not read the other files, so a cluster that they created stays in use.
  if (file !== MOUNTED_FILE && hasCluster(VOLUME)) {
    const stored = ["log.dirs", "log.dir", ...(settings.has("process.roles") ? [] : ["broker.id"])];
    for (const name of stored) if (settings.get(name)?.source.startsWith(name)) settings.delete(name);
  }
  const scripts = readStartScriptState();
  if (!scripts.ok) return scripts;
  const { properties, clusterId } = scripts.value;
  for (const [name, setting] of imageSettings({}, properties)) settings.set(name, setting);
  if (!settings.has("log.dirs") && !settings.has("log.dir"))
    settings.set("log.dirs", { value: defaultDataDir(mounts), source: "the mounted volume" });
  // Start commands often format with a new random ID at every start.
  if (clusterId !== null && !settings.has("cluster.id") && !hasCluster(dataDirOf(settings)))
    settings.set("cluster.id", { value: clusterId, source: "kafka-storage format --cluster-id" });
  return { ok: true, value: settings };
}

/** Node data counts too, so that a volume that has lost its `cluster.json` is rejected instead of passed over (ND4). */
export function hasCluster(dataDir: string): boolean {
  return existsSync(join(dataDir, "cluster.json")) || usedNodeDirectories(dataDir).length > 0;
}

export function readMounts(): Mount[] {
  const file = "/proc/self/mountinfo";
  return existsSync(file) ? parseMounts(readFileSync(file, "utf8")) : [];
}

function defaultDataDir(mounts: readonly Mount[]): string {
  const dir = chooseDataDir(mounts, hasCluster);
  // wurstmeister's image appends the host name. Choosing that directory makes the start report Kafka's data.
  const [kafkaFile] = hasCluster(dir) ? [] : kafkaFilesBeside(dir);
  return kafkaFile === undefined ? dir : dirname(kafkaFile);
}

function kafkaFilesBeside(dir: string): string[] {
  try {
    const files = readdirSync(dirname(dir)).map((name) => join(dirname(dir), name, "meta.properties"));
    return files.filter((file) => file.startsWith(`${dir}-`) && existsSync(file));
  } catch {
    // Locking the data directory reports the cause.
    return [];
  }
}

/** Empty values count as unset, because Compose substitutes them for undefined variables. */
export function imageSettings(env: Environment, mountedFile: string): ImageSettings {
  const settings = new Map<string, ImageSetting>();
  const set = (name: string, source: string, value = "") => {
    if (value.trim() !== "") settings.set(name, { value: value.trim(), source });
  };
  for (const [name, value] of parseProperties(mountedFile)) set(name, `${name} (server.properties)`, value);
  for (const [variable, value] of Object.entries(env).toSorted(([a], [b]) => compareText(a, b))) {
    if (!variable.startsWith("KAFKA_")) continue;
    const suffix = variable.replace(/^KAFKA_(?:CFG_)?/, "");
    const name = suffix.toLowerCase().replaceAll(/_{1,3}/g, (run) => SEPARATORS[run.length - 1]!);
    const preferred = `${PREFERS_SHORT_NAME.test(name) ? "KAFKA_" : "KAFKA_CFG_"}${suffix}`;
    if (variable === preferred || !ownValue(env, preferred)?.trim()) set(name, variable, value);
  }
  set("cluster.id", "CLUSTER_ID", env["CLUSTER_ID"]);
  // With ZooKeeper, -1 requests a generated ID.
  if (settings.get("broker.id")?.value === "-1") settings.delete("broker.id");
  return settings;
}

export function dataDirOf(settings: ImageSettings): string {
  return (settings.get("log.dirs") ?? settings.get("log.dir"))?.value ?? VOLUME;
}
