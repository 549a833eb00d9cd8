/**
 * `node image-files.ts DIR` writes the container image's scripts below DIR, at the paths that the Apache, Confluent,
 * Bitnami and wurstmeister images use. They find each other by relative paths and the PATH, so they run in any DIR.
 */
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { KAFKA_TOOL_NAMES } from "../../cli/src/kafka-tools/names.ts";

export const TOOL_DIRECTORIES = ["/usr/bin", "/opt/kafka/bin", "/opt/bitnami/kafka/bin"];
const START_TOOLS = ["kafka-server-start", "kafka-storage", "zookeeper-server-start"];
const PROPERTIES_FILES = [
  "/etc/kafka/kafka.properties",
  ...["/etc/kafka", "/opt/kafka/config", "/opt/bitnami/kafka/config"].flatMap((dir) => [
    `${dir}/server.properties`,
    `${dir}/kraft/server.properties`,
  ]),
];

/** Bash, because dash drops variables with a hyphen in their name, as in `..._SCRAM-SHA-512_SASL_JAAS_CONFIG`. */
const script = (...lines: string[]) => ["#!/bin/bash", ...lines, ""].join("\n");
const HERE = '"$(dirname "${BASH_SOURCE[0]}")"';
const EMPTY_STEP = script("# Vitrine needs no preparation. Start commands may append to this file.", "set -o errexit");
const START = script("exec kafka-server-start /dev/null");
const RUN_ARGUMENTS = script('exec "$@"');

/** A mounted directory can hide the properties file. */
const launch = (properties: string) =>
  script(`file=${HERE}/${properties}`, "[[ -e $file ]] || file=/dev/null", 'exec kafka-server-start "$file" "$@"');

function scripts(sourceDir: string): Map<string, string> {
  // A checkout or an archive made on Windows can have CRLF line endings and no file modes.
  const source = (name: string) => readFileSync(join(sourceDir, name), "utf8").replaceAll("\r\n", "\n");
  const files = new Map([
    ["/usr/bin/vitrine-entrypoint", source("vitrine-entrypoint")],
    ["/usr/bin/start-kafka.sh", START],
    ["/__cacert_entrypoint.sh", RUN_ARGUMENTS],
    ["/entrypoint.sh", RUN_ARGUMENTS],
    ["/run.sh", script(`exec ${HERE}/opt/bitnami/scripts/kafka/run.sh "$@"`)],
    ["/opt/bitnami/scripts/kafka/entrypoint.sh", RUN_ARGUMENTS],
    ["/opt/bitnami/scripts/kafka/setup.sh", EMPTY_STEP],
    ["/opt/bitnami/scripts/kafka/run.sh", launch("../../kafka/config/server.properties")],
    ["/etc/confluent/docker/launch", launch("../../kafka/kafka.properties")],
    ["/etc/kafka/docker/launch", START],
    ["/etc/kafka/docker/configureDefaults", EMPTY_STEP],
  ]);
  for (const dir of ["/etc/confluent/docker", "/etc/kafka/docker"]) {
    for (const step of ["bash-config", "configure", "ensure"]) files.set(`${dir}/${step}`, EMPTY_STEP);
    files.set(
      `${dir}/run`,
      script(`. ${HERE}/bash-config`, `${HERE}/configure`, `${HERE}/ensure`, `exec ${HERE}/launch`),
    );
  }
  for (const name of [...KAFKA_TOOL_NAMES, ...START_TOOLS]) {
    const text = START_TOOLS.includes(name) ? source(name) : script(`exec vitrine kafka-tool ${name} "$@"`);
    for (const dir of TOOL_DIRECTORIES) files.set(`${dir}/${name}`, text).set(`${dir}/${name}.sh`, text);
  }
  return files;
}

/** Writes copies instead of links, because start commands edit single scripts. */
export function writeImageFiles(root: string, sourceDir = join(import.meta.dirname, "../image")): void {
  const write = (path: string, text: string, mode: number) => {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), text, { mode });
  };
  for (const [path, text] of scripts(sourceDir)) write(path, text, 0o755);
  for (const path of PROPERTIES_FILES) write(path, "# Vitrine's defaults and the KAFKA_* variables apply.\n", 0o644);
}

if (import.meta.filename === process.argv[1]) writeImageFiles(process.argv[2]!);
