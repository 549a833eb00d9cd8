/** Collects broker settings as the `apache/kafka` image does: a mounted file, overridden by `KAFKA_*` variables. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { parseProperties, compareText } from "@vitrine/core";
import { errorCodeOf, type Outcome, failure } from "../outcome.ts";

export interface ImageSetting {
  readonly value: string;
  /** What the user wrote, for messages: the variable, or the property and its file. */
  readonly source: string;
}

/** By Kafka's setting name. */
export type ImageSettings = ReadonlyMap<string, ImageSetting>;

type Environment = Readonly<Record<string, string | undefined>>;

const MOUNTED_FILE = "/mnt/shared/config/server.properties";
const VOLUME = "/var/lib/kafka/data";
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
  try {
    return { ok: true, value: imageSettings(env, readFileSync(MOUNTED_FILE, "utf8")) };
  } catch (error) {
    if (errorCodeOf(error) === "ENOENT") return { ok: true, value: imageSettings(env, "") };
    return failure(`Cannot read ${MOUNTED_FILE}: ${error instanceof Error ? error.message : String(error)}`);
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
    const name = variable.slice("KAFKA_".length).toLowerCase();
    set(
      name.replaceAll(/_{1,3}/g, (run) => SEPARATORS[run.length - 1]!),
      variable,
      value,
    );
  }
  set("cluster.id", "CLUSTER_ID", env["CLUSTER_ID"]);
  return settings;
}

export function dataDirOf(settings: ImageSettings): string {
  return (settings.get("log.dirs") ?? settings.get("log.dir"))?.value ?? VOLUME;
}
