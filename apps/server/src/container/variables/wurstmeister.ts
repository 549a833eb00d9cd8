/** The variables of `wurstmeister/kafka`, and the listener settings that Kafka 3 removed. */
import { ownValue } from "@vitrine/core";
import { parseTopicFlag } from "../../init/topic-flag.ts";
import { type Translation, VariableError } from "./translation.ts";

/** The legacy host and port settings describe the PLAINTEXT listener, unless a listener setting does (CV3). */
export function applyHostAndPort(translation: Translation, advertisedHost: string | undefined): void {
  rejectCommands(translation);
  if (translation.settings.has("advertised.listeners")) return;
  const listeners = translation.value("listeners");
  const boundPort = /(?:^|,)\s*PLAINTEXT:\/\/[^,]*:(\d+)/i.exec(listeners ?? "")?.[1];
  if (listeners !== undefined && boundPort === undefined) return;
  // Kubernetes and Docker links set KAFKA_PORT to tcp://ADDRESS if a service is named kafka.
  const isLink = translation.value("port")?.startsWith("tcp://");
  const host = listeners === undefined ? translation.take("host.name") : undefined;
  const port = listeners === undefined && !isLink ? translation.take("port") : undefined;
  const publicHost = translation.take("advertised.host.name") ?? host;
  const publicPort = translation.take("advertised.port") ?? port;
  const source = (publicHost ?? publicPort)?.source;
  if (source === undefined) return;
  translation.setDefault("listeners", `PLAINTEXT://${host?.value ?? ""}:${port?.value ?? 9092}`, source);
  const name = publicHost === undefined || publicHost.value === "0.0.0.0" ? "localhost" : publicHost.value;
  translation.setDefault(
    "advertised.listeners",
    `PLAINTEXT://${advertisedHost ?? name}:${publicPort?.value ?? boundPort ?? 9092}`,
    source,
  );
}

/** These commands typically call `docker` or `route`, which the image does not have. */
function rejectCommands({ settings, facts, warnings }: Translation): void {
  for (const command of [
    "HOSTNAME_COMMAND",
    "PORT_COMMAND",
    "BROKER_ID_COMMAND",
    "RACK_COMMAND",
    "CUSTOM_INIT_SCRIPT",
  ]) {
    const dependent = settings.values().find(({ value }) => value.includes(`_{${command}}`));
    if (dependent !== undefined)
      throw new VariableError(
        `${dependent.source} uses ${command}, which Vitrine does not run; write the value instead.`,
      );
    if (ownValue(facts.env, command))
      warnings.push(`${command} is not run; set the KAFKA_* variables that it provides.`);
  }
}

/** Declares the topics of `KAFKA_CREATE_TOPICS`. Init files and `--topic` take precedence (CV6). */
export function applyCreateTopics(translation: Translation): void {
  const list = translation.take("create.topics");
  if (list === undefined) return;
  translation.take("create.topics.separator");
  // The image's documentation writes a newline in Bash's notation, $'\n'. Each character is a separator.
  const given = translation.facts.env["KAFKA_CREATE_TOPICS_SEPARATOR"] || ",";
  const separators = given.replace(/^\$'(.*)'$/s, "$1").replaceAll("\\n", "\n");
  // Compose's list syntax passes quotes on as part of the value.
  const lines = list.value.replaceAll(/["']/g, "").replaceAll(/./g, (one) => (separators.includes(one) ? "\n" : one));
  for (const entry of lines.split("\n").flatMap((line) => line.trim() || [])) {
    const at = `${list.source} entry ${entry}`;
    // The image passes the entry to a shell, so files append options of kafka-topics to it.
    const [spec = "", ...options] = entry.split(/\s+--config[=\s]\s*/);
    const fields = spec.split(":");
    const policy = fields.slice(3).join(":");
    const errors: string[] = [];
    const topic = parseTopicFlag(fields.slice(0, 3).join(":"), errors, at);
    if (!/^(?:(?:compact|delete),?)*$/.test(policy) || !options.every((option) => /^[\w.]+=\S*$/.test(option)))
      errors.push(`${at}: expected NAME:PARTITIONS:REPLICAS[:compact|delete] [--config NAME=VALUE]`);
    if (errors.length > 0) {
      // wurstmeister's image starts despite an invalid entry.
      translation.warnings.push(`${errors[0]}. The topic is not created.`);
      continue;
    }
    const pairs = policy === "" ? options : [`cleanup.policy=${policy}`, ...options];
    const config = pairs.map((pair) => [pair.split("=")[0]!, pair.slice(pair.indexOf("=") + 1)] as const);
    if (!translation.topics.some(({ name }) => name === topic.name)) translation.topics.push({ ...topic, config });
  }
}
