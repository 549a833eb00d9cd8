/** Reads, alters and resets a connector's offsets. Changes require a stopped connector (CN24). */
import { Admin } from "@vitrine/kafka-client";
import { objectOf } from "@vitrine/core";
import { commandFailure, unknownConnector } from "../cluster/commands.ts";
import type { ConnectorRow } from "../cluster/connector-table.ts";
import { resolveSettings } from "../config/config-providers.ts";
import { sinkGroup } from "../config/task-config.ts";
import { offsetKey } from "../values/offset-key.ts";
import type { Position } from "../plugin/record.ts";
import { UNMASKED } from "../secrets/connector-secrets.ts";
import { HIDDEN } from "../secrets/find-secrets.ts";
import type { ConnectWorker } from "./connect-worker.ts";
import type { CommandResult } from "./connectors.ts";

/** A null offset resets the partition. */
export interface OffsetEdit {
  readonly partition: Position;
  readonly offset: Position | null;
}

export class ConnectorOffsets {
  readonly #worker: ConnectWorker;

  constructor(worker: ConnectWorker) {
    this.#worker = worker;
  }

  async of(name: string): Promise<CommandResult<readonly OffsetEdit[]>> {
    const row = this.#worker.state.connectors.row(name);
    if (row === undefined) return unknownConnector(name);
    if (!this.#isSink(row)) {
      const mask = this.#maskOf(row);
      const value = this.#worker.state.offsets
        .of(name)
        .map(({ partition, offset }) => ({ partition: mask(partition), offset: offset && mask(offset) }));
      return { ok: true, value };
    }
    const committed = await new Admin(this.#worker.engine).fetchOffsets(this.#groupOf(row));
    return {
      ok: true,
      value: committed.map(({ topic, partition, offset }) => ({
        partition: { kafka_partition: partition, kafka_topic: topic },
        offset: { kafka_offset: offset },
      })),
    };
  }

  async alter(name: string, edits: readonly OffsetEdit[]): Promise<CommandResult<null>> {
    const row = this.#stopped(name);
    if (!row.ok) return row;
    if (edits.length === 0)
      return commandFailure("invalid", "no offsets specified; list the partitions, each with its offset");
    if (this.#isSink(row.value)) return this.#alterSink(this.#groupOf(row.value), edits);
    const mask = this.#maskOf(row.value);
    const stored = this.#worker.state.offsets.of(name);
    // A client knows a position that contains a secret only in its masked form.
    const restore = (given: Position, candidates: readonly Position[]) =>
      candidates.filter((position) => offsetKey(mask(position)) === offsetKey(given));
    const changes = edits.flatMap(({ partition, offset }) => {
      const partitions = restore(partition, isMasked(partition) ? stored.map((one) => one.partition) : []);
      const [unchanged = offset] =
        offset && isMasked(offset)
          ? restore(
              offset,
              stored.map((one) => one.offset),
            )
          : [];
      return (partitions.length === 0 ? [partition] : partitions).map((one) => [one, unchanged] as const);
    });
    if (this.#worker.secrets !== UNMASKED && changes.flat().some((position) => position !== null && isMasked(position)))
      return commandFailure(
        "invalid",
        `a partition or offset contains ${HIDDEN} but matches no stored one; send the real value`,
      );
    await this.#worker.state.writeOffsets(name, changes);
    return { ok: true, value: null };
  }

  async reset(name: string): Promise<CommandResult<null>> {
    const row = this.#stopped(name);
    if (!row.ok) return row;
    const all = await this.of(name);
    if (!all.ok) return all;
    if (all.value.length === 0) return { ok: true, value: null };
    return this.alter(
      name,
      all.value.map(({ partition }) => ({ partition, offset: null })),
    );
  }

  async #alterSink(group: string, edits: readonly OffsetEdit[]): Promise<CommandResult<null>> {
    const offsets = edits.map(({ partition, offset }) => ({
      topic: typeof partition["kafka_topic"] === "string" ? partition["kafka_topic"] : "",
      partition: Number(partition["kafka_partition"] ?? NaN),
      offset: offset === null ? null : Number(offset["kafka_offset"] ?? NaN),
    }));
    const isNumber = (value: number) => Number.isSafeInteger(value) && value >= 0;
    const odd = offsets.findIndex(
      ({ topic, partition, offset }) => topic === "" || !isNumber(partition) || (offset !== null && !isNumber(offset)),
    );
    if (odd !== -1)
      return commandFailure(
        "invalid",
        `entry ${odd + 1} is not a valid sink offset; use the form ` +
          '{"partition":{"kafka_topic":"orders","kafka_partition":0},"offset":{"kafka_offset":12}}',
      );
    const { engine } = this.#worker;
    const forgotten = Map.groupBy(
      offsets.filter(({ offset }) => offset === null),
      ({ topic }) => topic,
    );
    if (forgotten.size > 0)
      await new Admin(engine).deleteOffsets(
        group,
        objectOf(Array.from(forgotten, ([topic, rows]) => [topic, rows.map(({ partition }) => partition)])),
      );
    const kept = offsets.flatMap(({ topic, partition, offset }) =>
      offset === null ? [] : [{ topic, partition, offset, leaderEpoch: -1, metadata: "" }],
    );
    if (kept.length > 0) await new Admin(engine).alterOffsets(group, kept);
    return { ok: true, value: null };
  }

  #stopped(name: string): CommandResult<ConnectorRow> {
    const { connectors, statuses } = this.#worker.state;
    const row = connectors.row(name);
    if (row === undefined) return unknownConnector(name);
    if (row.target !== "STOPPED")
      return commandFailure("state", `connector ${name} must be stopped first: PUT /connectors/${name}/stop`);
    const busy = row.tasks.keys().find((task) => statuses.of({ connector: name, task }) !== undefined);
    if (busy !== undefined) return commandFailure("state", `task ${busy} of ${name} is still stopping; retry shortly`);
    return { ok: true, value: row };
  }

  /** An HTTP source's positions contain URLs. */
  #maskOf({ config }: ConnectorRow): (position: Position) => Position {
    const { secrets } = this.#worker;
    if (secrets === UNMASKED) return (position) => position;
    const redact = secrets.redactorOf(
      config,
      resolveSettings(config, this.#worker.config["config.providers"]).settings,
    );
    return (position) =>
      objectOf(
        Object.entries(position).map(([name, value]) => [name, typeof value === "string" ? redact(value) : value]),
      );
  }

  #groupOf({ name, config }: ConnectorRow): string {
    return sinkGroup(name, resolveSettings(config, this.#worker.config["config.providers"]).settings);
  }

  #isSink({ config }: ConnectorRow): boolean {
    return this.#worker.catalog.find(config.get("connector.class") ?? "", "sink") !== null;
  }
}

function isMasked(position: Position): boolean {
  return offsetKey(position).includes(HIDDEN);
}
