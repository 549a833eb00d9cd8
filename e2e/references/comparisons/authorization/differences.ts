/** Where Vitrine's response deliberately differs from Kafka's. */

type Difference = { readonly reason: string; readonly request: RegExp } & (
  | { readonly kafka: RegExp; readonly vitrine: RegExp }
  /** The rest of the response is still compared. */
  | { readonly ignored: RegExp }
);

const DIFFERENCES: readonly Difference[] = [
  {
    reason: "Only the peer listener serves followers, so CLUSTER_ACTION does not let a client fetch as one.",
    request: /^Fetch v\d+ follower$/,
    kafka: /NOT_LEADER_OR_FOLLOWER/,
    vitrine: /^(?!.*(records|TOPIC_AUTHORIZATION)).*CLUSTER_AUTHORIZATION_FAILED/,
  },
  {
    reason: "Besides CLUSTER_ACTION, a client needs WRITE on the transactional id and the topics.",
    request: /^AddPartitionsToTxn v[45] /,
    kafka: /^resultsByTransaction/,
    vitrine: /^errorCode=CLUSTER_AUTHORIZATION_FAILED$/,
  },
  {
    reason: "ALTER on the cluster does not allow changing a super user's password.",
    request: /^AlterUserScramCredentials v0 admin$/,
    kafka: /UNSUPPORTED_SASL_MECHANISM/,
    vitrine: /CLUSTER_AUTHORIZATION_FAILED/,
  },
  {
    reason: "With validateOnly, Kafka returns a random id that no topic gets. Vitrine returns none.",
    request: /^CreateTopics v7 /,
    ignored: / id=(none|other)/g,
  },
  {
    reason: "Kafka returns the id of a denied topic, which reveals that the topic exists. Vitrine returns none.",
    request: /^AlterShareGroupOffsets v0 /,
    ignored: / id=\S+(?= partitions\[\{partitionIndex=0 errorCode=TOPIC_AUTHORIZATION_FAILED)/g,
  },
  {
    reason: "Vitrine repeats the controller's error for each feature, in the versions that have such rows.",
    request: /^UpdateFeatures v[01] /,
    ignored: / results\[\{errorCode=INVALID_UPDATE_VERSION\}\]/,
  },
  {
    reason: "An ACL with the code UNKNOWN, ANY or MATCH is invalid. Kafka fails with an unhandled exception.",
    request: /^CreateAcls .*"(resourceType|resourcePatternType|operation|permissionType)":[012]\b/,
    kafka: /^closed$|UNKNOWN_SERVER_ERROR/,
    vitrine: /^results\[\{errorCode=INVALID_REQUEST\}\]$/,
  },
  {
    reason: "A filter with an unknown code is invalid. Kafka closes the connection for 0, and otherwise lists nothing.",
    request: /^DescribeAcls .*:(0|77)\b/,
    kafka: /^(closed)?$/,
    vitrine: /^errorCode=INVALID_REQUEST$/,
  },
];

/** Describes each response that differs without a listed reason. */
export function differences(vitrine: ReadonlyMap<string, string>, kafka: ReadonlyMap<string, string>): string[] {
  return [...kafka].flatMap(([request, expected]) => {
    const actual = vitrine.get(request) ?? "not sent";
    const explains = (known: Difference) =>
      "ignored" in known
        ? expected.replace(known.ignored, "") === actual.replace(known.ignored, "")
        : known.kafka.test(expected) && known.vitrine.test(actual);
    if (actual === expected || DIFFERENCES.some((known) => known.request.test(request) && explains(known))) return [];
    return [`${request}\n  Kafka:   ${expected}\n  Vitrine: ${actual}`];
  });
}
