import type { LiveSocket } from "./live-socket.ts";

/**
 * Calls the listener with all rows of a view, sorted by the key in the first column, after each change. Returns a
 * function that stops watching. It adds much less to a bundle than `watchView`.
 */
export function watchRows<Row>(
  socket: LiveSocket,
  view: "topics" | "groups",
  read: (cell: (column: string) => unknown) => Row,
  listener: (rows: readonly Row[]) => void,
): () => void {
  const rows = new Map<string, Row>();
  let columns: readonly string[] = [];
  return socket.watch(view, {
    frame(frame) {
      if (frame.t !== "snap" && frame.t !== "delta") return;
      if (frame.t === "snap") {
        columns = frame.cols;
        rows.clear();
      } else for (const key of frame.gone ?? []) rows.delete(key);
      for (const row of frame.rows)
        rows.set(
          String(row[0]),
          read((column) => row[columns.indexOf(column)]),
        );
      listener([...rows].sort(([a], [b]) => (a < b ? -1 : 1)).map(([, row]) => row));
    },
  });
}
