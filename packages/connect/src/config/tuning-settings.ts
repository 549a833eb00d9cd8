/**
 * Settings of Kafka's Java clients, its Connect runtime and the original connectors that change no record: sizes of
 * buffers and pools, timeouts, retries, metrics and licences. They are accepted and ignored, so that a configuration
 * can be copied from there (CN28). A setting that selects, hides, routes or encodes data never belongs here.
 */
const names = (list: string) => list.trim().split(/\s+/);

const OF_CLIENTS = new Set(
  names(`
    acks allow.auto.create.topics auto.commit.interval.ms batch.size buffer.memory check.crcs client.dns.lookup
    client.id client.rack compression.gzip.level compression.lz4.level compression.type compression.zstd.level
    connections.max.idle.ms default.api.timeout.ms delivery.timeout.ms enable.auto.commit enable.idempotence
    enable.metrics.push fetch.max.bytes fetch.max.wait.ms fetch.min.bytes group.protocol heartbeat.interval.ms
    linger.ms max.block.ms max.in.flight.requests.per.connection max.partition.fetch.bytes max.poll.interval.ms
    max.poll.records max.request.size metadata.max.age.ms metadata.max.idle.ms metric.reporters
    partition.assignment.strategy receive.buffer.bytes reconnect.backoff.max.ms reconnect.backoff.ms
    request.timeout.ms retries retry.backoff.max.ms retry.backoff.ms send.buffer.bytes session.timeout.ms
    transaction.timeout.ms
  `),
);
/** Such as `producer.override.`, a mirror's `source.consumer.`, or Debezium's `signal.consumer.`. */
const CLIENT_PREFIX = /^(?:(?:source|target)\.cluster\.|(?:\w+\.){0,2}(?:producer|consumer|admin)\.(?:override\.)?)/;

const OF_RUNTIME = names(`
  config.action.reload errors.log.include.messages tasks.max.enforce topic.creation.enable
  transaction.boundary.interval.ms
`);
const OF_DEBEZIUM = names(`
  column.propagate.source.type connection.validation.timeout.ms custom.metric.tags database.query.timeout.ms
  database.server.id datatype.propagate.source.type event.processing.failure.handling.mode
  database.tcpKeepAlive errors.max.retries executor.shutdown.timeout.ms heartbeat.action.query heartbeat.interval.ms
  heartbeat.topics.prefix include.schema.changes include.schema.comments incremental.snapshot.watermarking.strategy
  lsn.flush.timeout.action lsn.flush.timeout.ms max.queue.size max.queue.size.in.bytes poll.interval.ms
  query.fetch.size retriable.restart.connector.wait.ms schema.refresh.mode signal.kafka.poll.timeout.ms
  signal.poll.interval.ms slot.max.retries slot.retry.delay.ms snapshot.delay.ms snapshot.isolation.mode
  snapshot.lock.timeout.ms snapshot.locking.mode snapshot.max.threads snapshot.max.threads.multiplier
  snapshot.tables.order.by.row.count statistics.metrics.enabled status.update.interval.ms streaming.delay.ms
  topic.cache.size topic.heartbeat.prefix xmin.fetch.interval.ms
`);
const OF_JDBC = names(`
  batch.size connection.attempts connection.backoff.ms connection.pool.acquire_increment connection.pool.max_size
  connection.pool.min_size connection.pool.timeout connection.restart.on.errors database.type dialect.name
  flush.max.retries
  flush.retry.delay.ms hibernate.dialect max.retries query.retry.attempts quote.sql.identifiers retry.backoff.ms
  table.monitoring.startup.polling.limit.ms use.reduction.buffer
`);
const OF_S3 = names(`
  s3.compression.level s3.elastic.buffer.enable s3.elastic.buffer.init.capacity s3.http.send.expect.continue
  s3.part.retries s3.part.size s3.retry.backoff.ms s3.wan.mode schema.generator.class schemas.cache.config
  shutdown.timeout.ms
`);
const OF_MIRRORS = names(`
  admin.timeout.ms checkpoints.topic.replication.factor consumer.group.id consumer.poll.timeout.ms
  heartbeats.topic.replication.factor
  offset-syncs.topic.location offset-syncs.topic.replication.factor refresh.groups.interval.seconds
  sync.group.offsets.interval.seconds sync.topic.acls.interval.seconds sync.topic.configs.interval.seconds
`);
/** One configuration commonly serves all three mirror connectors, and each reads only its own settings. */
const OF_OTHER_MIRRORS = names(`
  emit.checkpoints.enabled emit.checkpoints.interval.seconds emit.heartbeats.enabled emit.heartbeats.interval.seconds
  groups groups.exclude offset.lag.max refresh.groups.enabled refresh.topics.enabled refresh.topics.interval.seconds
  replication.factor sync.group.offsets.enabled sync.topic.acls.enabled sync.topic.configs.enabled topics
  topics.exclude
`);
/** By a part of the connector's name. */
const OF_CONNECTORS: Readonly<Record<string, readonly string[]>> = {
  Postgres: OF_DEBEZIUM,
  Jdbc: OF_JDBC,
  S3: OF_S3,
  Mirror: [...OF_MIRRORS, ...OF_OTHER_MIRRORS],
  FileStream: names("empty.poll.wait.ms file.buffer.size.bytes task.partitioner"),
  Http: names(`
    http.client.connection.timeout.millis http.client.max-idle http.client.ttl.millis kafka.retry.backoff.ms
    max.retries retry.backoff.ms
  `),
  Mqtt: names("max.retry.time.ms"),
  Redis: names("redis.pool redis.stream.block redis.stream.consumer.name redis.timeout"),
};

const FAMILIES = [
  /^confluent\.(?:license$|topic(?:\.|$))/,
  // Debezium's connectors for other databases need these, and many configurations for PostgreSQL have them too.
  /^(?:schema\.history\.internal|database\.history)\./,
  /\.plugin\.version$/,
  /^internal\.(?:key|value)\.converter/,
  /\.converter\.(?:schemas\.cache\.(?:size|config)|max\.schemas\.per\.subject)$/,
];

export function isTuningSetting(connector: string, name: string): boolean {
  if (Object.entries(OF_CONNECTORS).some(([part, own]) => connector.includes(part) && own.includes(name))) return true;
  if (OF_RUNTIME.includes(name) || FAMILIES.some((family) => family.test(name))) return true;
  return CLIENT_PREFIX.test(name) && OF_CLIENTS.has(name.replace(CLIENT_PREFIX, ""));
}
