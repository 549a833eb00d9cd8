/** CV7: keeps the brokers of a Compose file with ZooKeeper or a dynamic quorum from starting as separate clusters. */
import { ownValue } from "@vitrine/core";
import { type Translation, VariableError } from "./translation.ts";

const OVERRIDE = "VITRINE_SINGLE_BROKER";
/** Without the transaction log's settings: single-broker files that use no transactions leave them at 3. */
const REPLICA_COUNTS = ["offsets.topic.replication.factor", "default.replication.factor", "min.insync.replicas"];
const FIRST_ID = /^(?:0|10*1?)$/;
const LATER_HOST = /^[\w-]*(?:kafka|broker)[-_]?0?[2-9](?:\.|$)/i;
const LOOPBACK_HOSTS = ["localhost", "127.0.0.1", "[::1]"];
const SEPARATE = "Vitrine does not use ZooKeeper, so each broker would be a separate cluster with part of the records.";

export function checkSingleBroker(translation: Translation): void {
  const { settings } = translation;
  const isOverridden = translation.isTrue(OVERRIDE);
  if (settings.has("controller.quorum.voters")) return;
  if (!isOverridden && settings.has("controller.quorum.bootstrap.servers")) return checkDynamicQuorum(translation);
  if (!isOverridden && !settings.has("process.roles")) checkSignals(translation);
  useOneReplica(translation, isOverridden);
}

/** Every node may list only the first controller. `planNode` rejects a list of several. */
function checkDynamicQuorum(translation: Translation): void {
  const { settings, facts, warnings } = translation;
  const { source, value } = settings.get("controller.quorum.bootstrap.servers")!;
  const ownHosts = [...LOOPBACK_HOSTS, facts.hostname, ...translation.advertisedHosts()];
  const isOwn = ownHosts.includes(value.replace(/:\d+$/, "")) || translation.value("listeners")?.includes(`//${value}`);
  // An unknown host alone proves nothing: a container does not know its own service name.
  const signal = isOwn ? null : signalOf(translation);
  const fix = "Vitrine has no dynamic quorum. Brokers join each other through KAFKA_CONTROLLER_QUORUM_VOTERS.";
  if (signal !== null && !facts.hasCluster) {
    throw new VariableError(
      `${source} is set and ${signal}, which indicates several brokers. ${fix} List every controller there, ` +
        `as ID@HOST:PORT with commas between them. If this is the only broker, set ${OVERRIDE}=true.`,
    );
  }
  warnings.push(`This broker is a cluster of its own, because ${fix} ${OVERRIDE}=true hides this warning.`);
}

function checkSignals(translation: Translation): void {
  const { settings, facts, warnings } = translation;
  const zookeeper = settings.get("zookeeper.connect");
  const signal = signalOf(translation);
  if (zookeeper !== undefined && signal !== null) {
    const problem = `${zookeeper.source} is set and ${signal}, which indicates several brokers. ${SEPARATE}`;
    if (!facts.hasCluster) throw new VariableError(`${problem}\n${remedy(translation)}`);
    warnings.push(`${problem} This one starts because it already has data.\n${remedy(translation)}`);
  } else if (zookeeper !== undefined || signal !== null) {
    warnings.push(
      "This broker is a cluster of its own. Brokers join each other through KAFKA_CONTROLLER_QUORUM_VOTERS, " +
        `not through ZooKeeper. ${OVERRIDE}=true hides this warning.`,
    );
  }
}

function signalOf(translation: Translation): string | null {
  const { settings, topics, facts } = translation;
  const id = settings.get("broker.id") ?? settings.get("node.id");
  if (id !== undefined && /^\d+$/.test(id.value) && !FIRST_ID.test(String(Number(id.value))))
    return `${id.source} is ${id.value}`;
  const count = REPLICA_COUNTS.map((name) => settings.get(name)).find((setting) => Number(setting?.value) > 1);
  if (count !== undefined) return `${count.source} is ${count.value}`;
  const topic = topics.find(({ replication }) => (replication ?? 1) > 1);
  if (topic !== undefined) return `${topic.at} has ${topic.replication} replicas`;
  const host = translation.advertisedHosts().find((name) => LATER_HOST.test(name));
  if (host !== undefined) return `the advertised host is ${host}`;
  const command = ["BROKER_ID_COMMAND", "KAFKA_BROKER_ID_COMMAND", "PORT_COMMAND"].find((name) =>
    ownValue(facts.env, name),
  );
  return command === undefined ? null : `so is ${command}`;
}

/** One broker cannot create a topic with more replicas. */
function useOneReplica({ settings, topics, warnings }: Translation, includesSettings: boolean): void {
  const lowered: string[] = [];
  for (const [index, topic] of topics.entries()) {
    if ((topic.replication ?? 1) === 1) continue;
    topics[index] = { ...topic, replication: 1 };
    lowered.push(topic.at);
  }
  const counts = [...REPLICA_COUNTS, "transaction.state.log.replication.factor", "transaction.state.log.min.isr"];
  for (const [name, { value, source }] of settings) {
    if (!(includesSettings && counts.includes(name) && Number(value) > 1)) continue;
    settings.set(name, { value: "1", source });
    lowered.push(source);
  }
  if (lowered.length > 0) warnings.push(`This is the only broker, so these use one replica: ${lowered.join(", ")}.`);
}

/** This broker's KRaft settings, under the names that its file uses. */
function remedy(translation: Translation): string {
  const { source } = translation.settings.get("zookeeper.connect")!;
  const prefix = source.startsWith("KAFKA_CFG_") ? "KAFKA_CFG_" : "KAFKA_";
  const line = (name: string, value: string) => {
    const given = translation.settings.get(name)?.source;
    return `  ${given?.endsWith(variableOf(name)) ? given : prefix + variableOf(name)}: ${value}`;
  };
  const listeners = translation.properties().get("listeners")!;
  const protocols =
    translation.value("listener.security.protocol.map") ?? listeners.replaceAll(/(\w+):[^,]*/g, "$1:$1");
  return [
    `To form one cluster, give each broker an empty volume, and replace ${source} with KRaft settings:`,
    line("node.id", translation.value("broker.id") ?? translation.value("node.id") ?? "ID"),
    line("process.roles", "broker,controller"),
    // Files often give 9093, 19093 and 29093 to their second broker.
    line("controller.quorum.voters", "ID@HOST:9990,ID@HOST:9990,...  # every broker's ID and service name"),
    line("controller.listener.names", "CONTROLLER"),
    line("listeners", `${listeners},CONTROLLER://:9990`),
    line("listener.security.protocol.map", `${protocols},CONTROLLER:PLAINTEXT`),
    `If this is the only broker, set ${OVERRIDE}=true.`,
  ].join("\n");
}

const variableOf = (setting: string) => setting.replaceAll(".", "_").toUpperCase();
