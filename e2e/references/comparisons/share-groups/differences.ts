/** Where Vitrine deliberately differs from Apache Kafka 4.3, by script and label. Both responses are checked. */

type Differences = Readonly<Record<string, { readonly kafka: unknown; readonly vitrine: unknown }>>;

const KAFKA_FAILS = "request UNKNOWN_SERVER_ERROR";

export const DIFFERENCES: Readonly<Record<string, Differences>> = {
  // Kafka fails with an unhandled exception; Vitrine reports the cause.
  "invalid-fields": {
    "an unknown acquire mode": { kafka: [KAFKA_FAILS], vitrine: ["request INVALID_REQUEST"] },
    "fetching an unknown group": { kafka: "fetch UNKNOWN_SERVER_ERROR", vitrine: "fetch UNKNOWN_TOPIC_OR_PARTITION" },
  },
  "session-partitions": {
    // Kafka's first range ends before it begins. Vitrine uses MaxRecords as the batch size.
    "BatchSize 0": {
      kafka: [
        [6, 5, 1],
        [6, 7, 1],
        [8, 9, 1],
      ],
      vitrine: [[6, 9, 1]],
    },
  },
  "start-offset": {
    // Kafka stores a new start offset only with the next acknowledgement.
    "the described start offset": { kafka: { startOffset: 0, lag: 0 }, vitrine: { startOffset: 4, lag: 0 } },
    // An unhandled exception in Kafka, if every acquired record is complete.
    "a range across the start offset": { kafka: [KAFKA_FAILS], vitrine: ["acknowledge INVALID_REQUEST"] },
  },
  "deleted-records": {
    // Kafka delivers records below the log start offset.
    "a partly deleted batch": { kafka: [[2, 7, 1]], vitrine: [[5, 7, 1]] },
  },
  "aborted-records": {
    // Vitrine continues to what Kafka returns in the next fetch. The same applies to deleted records.
    "a fetch of only aborted records": { kafka: [], vitrine: [[2, 2, 1]] },
    // Vitrine's start offset passes aborted and deleted records at once, and acknowledgements below it are ignored.
    "an aborted record": { kafka: ["acknowledge INVALID_RECORD_STATE"], vitrine: [] },
  },
  heartbeats: {
    // The lost response may have had a new assignment, so Vitrine repeats it.
    "the assignment after a lost response": { kafka: null, vitrine: { topicPartitions: [] } },
  },
  assignments: {
    // Vitrine initializes the partitions' state in the same write as the join.
    "topics in the first assignment": { kafka: 0, vitrine: 1 },
  },
  "group-types": {
    // An unhandled exception in Kafka. Vitrine responds as for any missing group.
    "one offset of the unnamed group": { kafka: "UNKNOWN_SERVER_ERROR", vitrine: "NONE" },
  },
  offsets: {
    // Clients take a negative lag to be unknown.
    "after altering to 99": { kafka: { startOffset: 99, lag: -89 }, vitrine: { startOffset: 99, lag: 0 } },
    // Kafka stores an offset that cannot exist.
    "altering to -5": { kafka: "NONE", vitrine: "INVALID_REQUEST" },
    "after altering to -5": { kafka: { startOffset: -5, lag: 15 }, vitrine: { startOffset: -1, lag: -1 } },
  },
  configs: {
    // Earlier releases accepted and stored more than nine decimals.
    "share.auto.offset.reset=by_duration:PT0.1234567891S": { kafka: "INVALID_CONFIG", vitrine: "NONE" },
    // Dead letters come with Kafka 4.4.
    "errors.deadletterqueue.copy.record.enable=true": { kafka: "INVALID_CONFIG", vitrine: "NONE" },
  },
};
