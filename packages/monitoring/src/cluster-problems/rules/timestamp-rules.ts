/** Producers whose timestamps are in seconds (PB78). */
import { type Row, topicColumns, writerColumns, type WriterFields } from "@vitrine/api";
import { clusterViewers, type Finding, topicViewers } from "./finding.ts";

const sightingOf = ({ id, seconds_ts: timestamp }: WriterFields) => `${id} ${timestamp}`;

export class TimestampRules {
  #dismissed = new Set<string>();

  *findings(rows: Iterable<Row>, topicRowOf: (name: string) => Row | undefined): Generator<Finding> {
    const all = [...rows].filter((row) => writerColumns.get(row, "seconds_ts")).map((row) => writerColumns.fields(row));
    this.#dismissed = new Set(all.map(sightingOf).filter((sighting) => this.#dismissed.has(sighting)));
    const current = all.filter((writer) => !this.#dismissed.has(sightingOf(writer)));
    for (const [name, writers] of Map.groupBy(current, ({ topic }) => topic)) {
      const clients = new Set(writers.flatMap(({ agent, client_id: id }) => agent || id || []));
      const row = topicRowOf(name);
      const isEmpty = row && topicColumns.get(row, "records") === 0 && topicColumns.get(row, "offline") === 0;
      yield {
        kind: "timestamps-in-seconds",
        resource: { type: "topic", name },
        severity: "warning",
        audience: topicViewers(name),
        title: `Topic ${name} received timestamps that look like seconds`,
        evidence: [
          "Read as milliseconds, these records date from 1970",
          isEmpty ? "They have been deleted: the topic is empty" : "Retention may delete them, or has already",
          ...Array.from(clients, (client) => ({ text: `From client ${client}`, audience: clusterViewers })),
        ],
        nextStep:
          "Multiply the producer's timestamps by 1,000, or omit them. " +
          (isEmpty ? "Then send the records again." : "To keep any that remain, set the topic's retention.ms to -1."),
        dismiss: () => writers.forEach((writer) => this.#dismissed.add(sightingOf(writer))),
      };
    }
  }
}
