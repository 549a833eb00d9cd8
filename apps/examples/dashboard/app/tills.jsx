"use client";
import { useFeed, useLatest } from "vitrine/react";
import { client } from "./client.js";

/** Shows the records that the server read, and continues after exactly those. */
export function Tills({ state, history }) {
  const tills = useLatest(client, "tills", { initial: state });
  const changes = useFeed(client, "tills", { initial: history });
  return (
    <main>
      <h1>Tills</h1>
      <p role="status">{tills.error?.detail ?? (tills.isCurrent ? "live" : "not current")}</p>
      <Rows title="Totals" rows={[...tills.values].toSorted(([a], [b]) => a.localeCompare(b))} />
      <Rows title="Changes" rows={changes.records.map(({ key, value }) => [key, value]).toReversed()} />
    </main>
  );
}

function Rows({ title, rows }) {
  return (
    <section aria-label={title}>
      <h2>{title}</h2>
      <ul>
        {rows.map(([till, total], index) => (
          <li key={index}>{`${till}: ${total ?? "closed"}`}</li>
        ))}
      </ul>
    </section>
  );
}
