/** Producers whose timestamps are in seconds (PB78). */
import { type Row, writerColumns, type WriterFields } from "@vitrine/api";
import { clusterViewers, type Finding, topicViewers } from "./finding.ts";

const sightingOf = ({ id, seconds_ts: timestamp }: WriterFields) => `${id} ${timestamp}`;

export class TimestampRules {
  #dismissed = new Set<string>();

  *findings(rows: Iterable<Row>): Generator<Finding> {
    const all = [...rows].filter((row) => writerColumns.get(row, "seconds_ts")).map((row) => writerColumns.fields(row));
    this.#dismissed = new Set(all.map(sightingOf).filter((sighting) => this.#dismissed.has(sighting)));
    const current = all.filter((writer) => !this.#dismissed.has(sightingOf(writer)));
    for (const [name, writers] of Map.groupBy(current, ({ topic }) => topic)) {
      const clients = new Set(writers.flatMap(({ agent, client_id: id }) => agent || id || []));
      yield {
        kind: "timestamps-in-seconds",
        resource: { type: "topic", name },
        severity: "warning",
        audience: topicViewers(name),
        title: `Topic ${name} received timestamps that look like seconds`,
        evidence: [
          "Read as milliseconds, these records date from 1970, and retention may delete them in minutes",
          ...Array.from(clients, (client) => ({ text: `From client ${client}`, audience: clusterViewers })),
        ],
        nextStep:
          "Multiply the producer's timestamps by 1,000, or omit them. " +
          "To keep the records that remain, set the topic's retention.ms to -1.",
        dismiss: () => writers.forEach((writer) => this.#dismissed.add(sightingOf(writer))),
      };
    }
  }
}
