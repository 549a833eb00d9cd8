/**
 * What the Kafka modules of Testcontainers do to a container: Java 2.0.5, Python 4.15.0, Node 12.2.0 and Go 0.40.0.
 * Each starts a shell that waits for a script, and copies the script in once the published port is known.
 */
import type { ContainerSpec } from "./container.ts";

export interface Replay extends ContainerSpec {
  readonly name: string;
  /** The container port that is published as PUBLISHED_PORT. */
  readonly port: number;
  readonly scriptPath: string;
  readonly script: readonly string[];
  /** A log line, or the ports that must be open. Depending on its version, Node waits for health, ports or nothing. */
  readonly ready: RegExp | readonly number[];
}

export const PUBLISHED_PORT = 32_001;
const CLUSTER_ID = "4L6g3nShT-eMCtK--X86sw";
const SCRIPTS = "/etc/confluent/docker";
const RUNNING = /Transitioning from RECOVERY to RUNNING/;
const STARTED = /\[KafkaServer id=\d+\] started/;

const COMMON = {
  KAFKA_LISTENERS: "PLAINTEXT://0.0.0.0:9093,BROKER://0.0.0.0:9092",
  KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: "BROKER:PLAINTEXT,PLAINTEXT:PLAINTEXT",
  KAFKA_INTER_BROKER_LISTENER_NAME: "BROKER",
  KAFKA_BROKER_ID: "1",
  KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: "1",
  KAFKA_OFFSETS_TOPIC_NUM_PARTITIONS: "1",
  KAFKA_TRANSACTION_STATE_LOG_REPLICATION_FACTOR: "1",
  KAFKA_TRANSACTION_STATE_LOG_MIN_ISR: "1",
  KAFKA_LOG_FLUSH_INTERVAL_MESSAGES: "9223372036854775807",
  KAFKA_GROUP_INITIAL_REBALANCE_DELAY_MS: "0",
};
const ZOOKEEPER = { ...COMMON, KAFKA_ZOOKEEPER_CONNECT: "localhost:2181" };
const KRAFT = {
  ...COMMON,
  KAFKA_LISTENERS: `${COMMON.KAFKA_LISTENERS},CONTROLLER://0.0.0.0:9094`,
  KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: `${COMMON.KAFKA_LISTENER_SECURITY_PROTOCOL_MAP},CONTROLLER:PLAINTEXT`,
  KAFKA_NODE_ID: "1",
  KAFKA_PROCESS_ROLES: "broker,controller",
  KAFKA_CONTROLLER_LISTENER_NAMES: "CONTROLLER",
  KAFKA_CONTROLLER_QUORUM_VOTERS: "1@localhost:9094",
};
const NODE = { KAFKA_ADVERTISED_LISTENERS: "BROKER://localhost:9092", KAFKA_CONFLUENT_SUPPORT_METRICS_ENABLE: "false" };

const advertise = (broker = "kafka:9092") =>
  `export KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://localhost:${PUBLISHED_PORT},BROKER://${broker}`;
const zooKeeper = (file: string) => [`echo 'clientPort=2181' > ${file}`, `zookeeper-server-start ${file} &`];
const format = (id: string) => [
  `sed -i '/KAFKA_ZOOKEEPER_CONNECT/d' ${SCRIPTS}/configure`,
  `echo 'kafka-storage format --ignore-formatted -t "${id}" -c /etc/kafka/kafka.properties' >> ${SCRIPTS}/configure`,
];
const SKIP_CHECKS = `echo '' > ${SCRIPTS}/ensure`;
const RUN = `${SCRIPTS}/run`;
const STEPS = [`. ${SCRIPTS}/bash-config`, `${SCRIPTS}/configure`, `${SCRIPTS}/launch`];

function shellAs(field: "entrypoint" | "command", scriptPath = "/tmp/testcontainers_start.sh", interpreter = "") {
  const wait = `while [ ! -f ${scriptPath} ]; do sleep 0.1; done; ${interpreter} ${scriptPath}`;
  return { port: 9093, scriptPath, [field]: ["sh", "-c", wait] };
}

const JAVA = {
  ...shellAs("command"),
  port: 9092,
  env: {
    ...KRAFT,
    CLUSTER_ID,
    KAFKA_LISTENERS: "PLAINTEXT://0.0.0.0:9092,BROKER://0.0.0.0:9093,CONTROLLER://0.0.0.0:9094",
  },
  ready: RUNNING,
};
const PYTHON = shellAs("command", "/tc-start.sh", "sh");
const PYTHON_START = [advertise("$(hostname -i):9092"), ...STEPS];

export const REPLAYS: readonly Replay[] = [
  { name: "Java, kafka.KafkaContainer", ...JAVA, script: [advertise("kafka:9093"), "/etc/kafka/docker/run"] },
  { name: "Java, kafka.ConfluentKafkaContainer", ...JAVA, script: [advertise("kafka:9093"), RUN] },
  {
    name: "Java, containers.KafkaContainer with ZooKeeper",
    ...shellAs("entrypoint"),
    env: ZOOKEEPER,
    script: [advertise(), SKIP_CHECKS, ...zooKeeper("/tmp/zookeeper.properties"), RUN],
    ready: STARTED,
  },
  {
    name: "Java, containers.KafkaContainer with KRaft",
    ...shellAs("entrypoint"),
    env: { ...KRAFT, CLUSTER_ID },
    script: [advertise(), ...format(CLUSTER_ID), RUN],
    ready: RUNNING,
  },
  {
    name: "Python with ZooKeeper",
    ...PYTHON,
    env: COMMON,
    script: [...zooKeeper("zookeeper.properties"), "export KAFKA_ZOOKEEPER_CONNECT=localhost:2181", ...PYTHON_START],
    ready: STARTED,
  },
  {
    name: "Python with KRaft",
    ...PYTHON,
    env: { ...KRAFT, CLUSTER_ID },
    script: [...format(CLUSTER_ID), ...PYTHON_START],
    ready: /Kafka Server started/,
  },
  {
    name: "Node with ZooKeeper",
    ...shellAs("entrypoint"),
    env: { ...ZOOKEEPER, ...NODE },
    script: [advertise(), SKIP_CHECKS, ...zooKeeper("zookeeper.properties"), RUN],
    ready: [9093, 2181],
  },
  {
    name: "Node with KRaft",
    ...shellAs("entrypoint"),
    env: { ...KRAFT, ...NODE, CLUSTER_ID },
    script: [advertise(), RUN],
    ready: [9093],
  },
  {
    name: "Go",
    ...shellAs("entrypoint", "/usr/sbin/testcontainers_start.sh", "bash"),
    env: { ...KRAFT, KAFKA_REST_BOOTSTRAP_SERVERS: KRAFT.KAFKA_LISTENERS },
    script: [advertise(), ...format("$(kafka-storage random-uuid)"), SKIP_CHECKS, ...STEPS],
    ready: RUNNING,
  },
];
