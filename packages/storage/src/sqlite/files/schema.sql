-- One data file of a node's log directory. To inspect it, run `sqlite3 -readonly <file>` and start with v_partitions.
-- The newest file of a retention class holds the authoritative state of its partitions. Older files hold batches,
-- blocks and a stale copy of the rest. A `checksum` column covers the other columns of its row.

-- One row that describes this file. `commits` increases with every transaction and is compared with the durable marker
-- at start-up.
CREATE TABLE meta (
  id INTEGER PRIMARY KEY CHECK (id = 1),
  format_version INTEGER NOT NULL,
  file_no INTEGER NOT NULL,
  shard TEXT NOT NULL,
  created_ms INTEGER NOT NULL,
  commits INTEGER NOT NULL,
  next_partition_id INTEGER NOT NULL,
  -- This file contains its part of all rows of staging.db up to this sequence number.
  staged_sequence INTEGER NOT NULL DEFAULT 0,
  checksum INTEGER
) STRICT;

-- One row per log. Batches from tail_from on are in this file, and `segments` locates the older ones. If two files have
-- a row for a log, the higher generation wins.
CREATE TABLE partitions (
  id INTEGER PRIMARY KEY,
  log_key TEXT NOT NULL UNIQUE,
  topic_name TEXT NOT NULL,
  topic_id TEXT NOT NULL,
  partition INTEGER NOT NULL,
  retention_class TEXT NOT NULL,
  generation INTEGER NOT NULL,
  log_start INTEGER NOT NULL,
  log_end INTEGER NOT NULL,
  high_watermark INTEGER NOT NULL,
  max_timestamp_ms INTEGER NOT NULL,
  tail_from INTEGER NOT NULL,
  tail_bytes INTEGER NOT NULL,
  tail_max_timestamp_ms INTEGER NOT NULL,
  -- The offset below which the log is compacted, and the number of compactions that changed it.
  cleaned_to INTEGER NOT NULL DEFAULT 0,
  cleanings INTEGER NOT NULL DEFAULT 0,
  checksum INTEGER
) STRICT;

-- The locations of a log's older batches. In that file, batches with last_offset in [from_offset, until_offset) are
-- live and the others are dead.
CREATE TABLE segments (
  partition_id INTEGER NOT NULL,
  from_offset INTEGER NOT NULL,
  until_offset INTEGER NOT NULL,
  file_no INTEGER NOT NULL,
  size_bytes INTEGER NOT NULL,
  max_timestamp_ms INTEGER NOT NULL,
  -- A lower bound on the first offsets of transactions aborted in this segment, or null.
  aborted_from INTEGER,
  -- A copy of that file with fewer commits is outdated.
  file_commits INTEGER NOT NULL DEFAULT 0,
  checksum INTEGER,
  PRIMARY KEY (partition_id, from_offset)
) STRICT, WITHOUT ROWID;

-- Record batches in Kafka's v2 format, byte for byte and in arrival order. The blob is the last column, so that reading
-- the others does not touch its pages.
CREATE TABLE batches (
  id INTEGER PRIMARY KEY,
  partition_id INTEGER NOT NULL,
  base_offset INTEGER NOT NULL,
  last_offset INTEGER NOT NULL,
  leader_epoch INTEGER NOT NULL,
  -- The newest record timestamp. If no record has one, the negated append time (below -1).
  max_timestamp_ms INTEGER NOT NULL,
  record_count INTEGER NOT NULL,
  size_bytes INTEGER NOT NULL,
  crc INTEGER NOT NULL,
  bytes BLOB NOT NULL
) STRICT;

-- Serves reads by offset. As a covering index, it also serves timestamp searches and size sums without reading blobs.
CREATE INDEX batches_by_offset ON batches (partition_id, base_offset, last_offset, max_timestamp_ms, size_bytes);

-- Aborted transactions, stored in the file that holds their marker (at last_offset). Every transaction that ended later
-- started at or above last_stable_offset.
CREATE TABLE aborted_transactions (
  partition_id INTEGER NOT NULL,
  last_offset INTEGER NOT NULL,
  first_offset INTEGER NOT NULL,
  producer_id INTEGER NOT NULL,
  last_stable_offset INTEGER NOT NULL,
  checksum INTEGER,
  PRIMARY KEY (partition_id, last_offset)
) STRICT, WITHOUT ROWID;

-- The start offset of each leader epoch (KIP-101).
CREATE TABLE leader_epochs (
  partition_id INTEGER NOT NULL,
  epoch INTEGER NOT NULL,
  start_offset INTEGER NOT NULL,
  checksum INTEGER,
  PRIMARY KEY (partition_id, epoch)
) STRICT, WITHOUT ROWID;

-- The latest writes of idempotent producers. `batches` is JSON, oldest first: [epoch, first sequence, last sequence,
-- first offset, last offset, timestamp].
-- Also the first offset of the open transaction, and the newest markers: [offset, epoch, coordinator epoch, timestamp,
-- first offset of the ended transaction or -1].
CREATE TABLE producers (
  partition_id INTEGER NOT NULL,
  producer_id INTEGER NOT NULL,
  producer_epoch INTEGER NOT NULL,
  last_seen_ms INTEGER,
  batches TEXT NOT NULL,
  transaction_first_offset INTEGER,
  markers TEXT,
  checksum INTEGER,
  PRIMARY KEY (partition_id, producer_id)
) STRICT, WITHOUT ROWID;

-- A log's older segments and idle producers, in a compact binary form. A block is never changed, and a new file does
-- not copy it.
CREATE TABLE blocks (
  partition_id INTEGER NOT NULL,
  kind TEXT NOT NULL,
  id INTEGER NOT NULL,
  bytes BLOB NOT NULL,
  UNIQUE (partition_id, kind, id)
) STRICT;

-- The blocks that complete a log's rows in `segments` and `producers`, as JSON arrays. Each element starts with
-- [block id, size, CRC-32, numbers of the files that have a copy], and then describes the part that is in use.
CREATE TABLE packed_state (
  partition_id INTEGER PRIMARY KEY,
  segment_bytes INTEGER NOT NULL,
  segments TEXT NOT NULL,
  producers TEXT NOT NULL,
  checksum INTEGER
) STRICT;

-- The epochs before those in `leader_epochs`, if a log has many.
CREATE TABLE packed_epochs (
  partition_id INTEGER PRIMARY KEY,
  bytes BLOB NOT NULL,
  checksum INTEGER
) STRICT;

-- Compaction may have removed tombstones and transaction markers below this offset. Without a row, it is `cleaned_to`.
CREATE TABLE purged_offsets (
  partition_id INTEGER PRIMARY KEY,
  purged_to INTEGER NOT NULL,
  checksum INTEGER
) STRICT;

-- For topics that are retained by arrival: JSON pairs of an offset, and a time at which the log had reached it.
CREATE TABLE arrivals (
  partition_id INTEGER PRIMARY KEY,
  marks TEXT NOT NULL,
  checksum INTEGER
) STRICT;

-- JSON: with which acks this node wrote the end of a log as its leader, and the truncations that it has yet to report.
CREATE TABLE leader_writes (
  partition_id INTEGER PRIMARY KEY,
  state TEXT NOT NULL,
  checksum INTEGER
) STRICT;

-- Only metadata.db fills the next two: this node's vote, and the newest snapshot of the cluster's metadata.
CREATE TABLE quorum_state (
  id INTEGER PRIMARY KEY CHECK (id = 1),
  leader_epoch INTEGER NOT NULL,
  leader_id INTEGER NOT NULL,
  voted_id INTEGER NOT NULL,
  voted_directory_id TEXT NOT NULL,
  checksum INTEGER
) STRICT;

CREATE TABLE snapshots (
  end_offset INTEGER PRIMARY KEY,
  epoch INTEGER NOT NULL,
  bytes BLOB NOT NULL,
  checksum INTEGER
) STRICT;

CREATE VIEW v_partitions AS
  SELECT topic_name, partition, log_start, log_end, high_watermark, log_end - log_start AS records_at_most,
    tail_bytes + coalesce((SELECT sum(size_bytes) FROM segments WHERE partition_id = p.id), 0)
      + coalesce((SELECT segment_bytes FROM packed_state WHERE partition_id = p.id), 0) AS size_bytes,
    CASE WHEN max_timestamp_ms < 0 THEN NULL ELSE datetime(max_timestamp_ms / 1000, 'unixepoch') END AS newest_record,
    retention_class, log_key
  FROM partitions AS p ORDER BY topic_name, partition;

CREATE VIEW v_batches AS
  SELECT p.topic_name, p.partition, b.base_offset, b.last_offset, b.leader_epoch, b.record_count, b.size_bytes,
    CASE WHEN b.max_timestamp_ms < 0 THEN NULL ELSE datetime(b.max_timestamp_ms / 1000, 'unixepoch') END AS newest_record, b.id AS batch_id
  FROM batches AS b JOIN partitions AS p ON p.id = b.partition_id ORDER BY b.id;

CREATE VIEW v_leader_epochs AS
  SELECT p.topic_name, p.partition, e.epoch, e.start_offset
  FROM leader_epochs AS e JOIN partitions AS p ON p.id = e.partition_id ORDER BY p.topic_name, p.partition, e.epoch;

CREATE VIEW v_producers AS
  SELECT p.topic_name, p.partition, r.producer_id, r.producer_epoch, r.batches, r.transaction_first_offset, r.markers
  FROM producers AS r JOIN partitions AS p ON p.id = r.partition_id ORDER BY p.topic_name, p.partition, r.producer_id;
