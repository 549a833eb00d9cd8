/** The group coordinator's settings. The comments give Kafka's setting names, and the defaults are Kafka's. */
export interface GroupCoordinatorSettings {
  /** `group.min.session.timeout.ms` */
  readonly minSessionTimeoutMs: number;
  /** `group.max.session.timeout.ms` */
  readonly maxSessionTimeoutMs: number;
  /** `group.initial.rebalance.delay.ms`: how long an empty group waits for more members before its first generation. */
  readonly initialRebalanceDelayMs: number;
  /** `group.max.size`: members of one group. */
  readonly maxSize: number;
  /**
   * How long a new member's first JoinGroup may be parked before the member is removed. Kafka fixes it at five minutes.
   */
  readonly newMemberJoinTimeoutMs: number;
  /** `offset.metadata.max.bytes`, counted in characters as Kafka does. */
  readonly offsetMetadataMaxLength: number;
  /** `offsets.retention.minutes` */
  readonly offsetsRetentionMs: number;
  /** `offsets.retention.check.interval.ms` */
  readonly offsetsRetentionCheckIntervalMs: number;
  /** `offsets.commit.timeout.ms`: how long a response waits for its records to be committed. */
  readonly commitTimeoutMs: number;
  /** `group.consumer.max.size`: members of one consumer group. */
  readonly consumerMaxSize: number;
  /** `group.consumer.assignors`: the assignors that members may select. The first is the default. */
  readonly consumerAssignors: readonly string[];
  /** `group.consumer.migration.policy`: the directions in which a group with members may change its protocol. */
  readonly migrationPolicy: "disabled" | "upgrade" | "downgrade" | "bidirectional";
}

export const DEFAULT_GROUP_SETTINGS: GroupCoordinatorSettings = {
  minSessionTimeoutMs: 6_000,
  maxSessionTimeoutMs: 1_800_000,
  initialRebalanceDelayMs: 3_000,
  maxSize: 2_147_483_647,
  newMemberJoinTimeoutMs: 300_000,
  offsetMetadataMaxLength: 4_096,
  offsetsRetentionMs: 10_080 * 60_000,
  offsetsRetentionCheckIntervalMs: 600_000,
  commitTimeoutMs: 5_000,
  consumerMaxSize: 2_147_483_647,
  consumerAssignors: ["uniform", "range"],
  migrationPolicy: "bidirectional",
};
