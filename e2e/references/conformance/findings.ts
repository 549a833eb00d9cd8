/** The reason why each failed or skipped test does not pass. A test checks that every such result has a finding. */
export interface Finding {
  readonly tests: readonly string[];
  /** One or two sentences for the page. */
  readonly reason: string;
}

const SHARE_GROUPS = [
  "0170_share_consumer_subscription",
  "0171_share_consumer_consume",
  "0172_share_consumer_acknowledge",
  "0173_share_consumer_commit_async",
  "0174_share_consumer_concurrency",
  "0175_share_consumer_groups",
  "0176_share_consumer_commit_sync",
  "0177_share_consumer_transactions",
  "0178_share_consumer_close",
  "0179_share_consumer_destroy",
  "0180_share_consumer_config",
  "0181_share_consumer_topic_delete",
  "0184_share_consumer_topic_recreate",
  "0185_share_consumer_max_poll_interval",
];

export const FINDINGS: readonly Finding[] = [
  {
    tests: ["0055_producer_latency"],
    reason:
      "The test limits record and transaction latency to tens of milliseconds, which is unreliable when three brokers and the test share two cores.",
  },
  {
    tests: ["0098_consumer_txn"],
    reason:
      "The test needs the suite's Java program and a new topic within five seconds; in the failed runs, one of them was missing.",
  },
  {
    tests: [
      "0045_subscribe_update",
      "0045_resubscribe_with_regex",
      "0045_subscribe_many_updates",
      "0045_subscribe_update_topic_remove",
      "0045_subscribe_update_non_exist_and_partchange",
    ],
    reason:
      "The test expects a full reassignment after each change, but the consumer protocol assigns incrementally. Apache Kafka fails for the same reason.",
  },
  {
    tests: ["0081_admin/DescribeConsumerGroups", "0084_destroy_flags", "0132_strategy_ordering"],
    reason: "The test covers the classic group protocol; librdkafka skips it with the consumer protocol.",
  },
  {
    tests: SHARE_GROUPS,
    reason: "Skipped in runs configured for Kafka 4.1; share groups need 4.2.",
  },
  {
    tests: ["0173_share_consumer_commit_async", "0174_share_consumer_concurrency"],
    reason: "The failed attempts timed out on an overloaded machine, while producing or creating a topic.",
  },
  {
    tests: ["0041_fetch_max_bytes"],
    reason:
      "In one attempt on an overloaded machine, Vitrine stored two batches of a non-idempotent producer out of order. No record was lost or duplicated. The likely cause also affects Apache Kafka: a leader that learns of a new topic late rejects the first batches, and later ones overtake their retries. With the leader paused, that reordered 1 of 12 topics on Vitrine and 3 of 12 on Apache Kafka, and none of 6 on either with `enable.idempotence=true`.",
  },
  {
    tests: ["0113_cooperative_rebalance"],
    reason:
      "With the consumer protocol, two attempts against Vitrine stalled on an overloaded machine: one after a heartbeat timed out, and one while closing a consumer. The cause is unknown.",
  },
  {
    tests: ["0081_admin/CreateAcls", "0081_admin/DescribeAcls", "0081_admin/DeleteAcls"],
    reason: "Security: both clusters run without an authorizer and return SECURITY_DISABLED.",
  },
  {
    tests: ["0109_auto_create_topics", "0115_producer_auth", "0119_consumer_auth"],
    reason: "Security: the test sets ACLs, but both clusters run without an authorizer.",
  },
  {
    tests: ["0097_ssl_verify", "0126_oauthbearer_oidc", "0135_sasl_credentials", "0142_reauthentication"],
    reason: "Security: the test needs TLS or SASL, which neither cluster uses in this setup.",
  },
  {
    tests: ["0028_long_topicnames", "0047_partial_buf_tmout"],
    reason: "librdkafka marks the test as a known issue and skips it.",
  },
  {
    tests: ["0092_mixed_msgver"],
    reason: "The test writes message format v1, which Kafka 4 removed and idempotent producers cannot use.",
  },
];
