/** The built-in connectors. A client library is loaded when the first task that needs it starts. */
import type { Connector } from "@vitrine/connect/plugin";
import { datagenSource } from "./datagen/datagen-source.ts";
import { fileSink, fileSource } from "./files/index.ts";
import { httpSink } from "./http/http-sink.ts";
import { httpSource } from "./http/http-source.ts";
import { debeziumJdbcSink } from "./jdbc/sink/debezium-sink.ts";
import { jdbcSink } from "./jdbc/sink/jdbc-sink.ts";
import { jdbcSource } from "./jdbc/source/jdbc-source.ts";
import { postgresSource } from "./postgres/postgres-source.ts";
import { mqttSink } from "./mqtt/mqtt-sink.ts";
import { mqttSource } from "./mqtt/mqtt-source.ts";
import { redisSink } from "./redis/redis-sink.ts";
import { redisSource } from "./redis/redis-source.ts";
import { s3Sink } from "./s3/s3-sink.ts";
import { mirrorCheckpoint } from "./mirror/mirror-checkpoint.ts";
import { mirrorHeartbeat } from "./mirror/mirror-heartbeat.ts";
import { mirrorSource } from "./mirror/mirror-source.ts";

const connectors: readonly Connector[] = [
  fileSource,
  fileSink,
  datagenSource,
  httpSource,
  httpSink,
  jdbcSource,
  jdbcSink,
  debeziumJdbcSink,
  postgresSource,
  redisSource,
  redisSink,
  mqttSource,
  mqttSink,
  s3Sink,
  mirrorSource,
  mirrorCheckpoint,
  mirrorHeartbeat,
];
export default connectors;
