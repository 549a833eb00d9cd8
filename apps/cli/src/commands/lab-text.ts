/** Formats the output of `vitrine lab`. Pure. */
import { LAB_SCENARIOS, type LabClient, labCell, labColumns, type LabLine } from "@vitrine/api";
import type { Paint } from "@vitrine/app-server/summary";

/** Lists all scenarios, one per line, as text or JSON. */
export function scenarioListText(asJson: boolean): string {
  if (asJson) return LAB_SCENARIOS.map((scenario) => JSON.stringify(scenario)).join("\n");
  const width = Math.max(...LAB_SCENARIOS.map(({ name }) => name.length));
  return LAB_SCENARIOS.map(({ name, title }) => `  ${name.padEnd(width)}  ${title}`).join("\n");
}

export function scenarioHeadText(name: string, paint: Paint): string {
  const scenario = LAB_SCENARIOS.find((one) => one.name === name);
  if (scenario === undefined) return name;
  const { title, question, expect } = scenario;
  return [paint.bold(title), question, "", "Expected", ...expect.map((message) => `  ${message}`), ""].join("\n");
}

/** Returns null for a line that is printed only with `--json`. */
export function labLineText(line: LabLine, paint: Paint): string | null {
  switch (line.lab) {
    case "begins":
    case "counts":
      return null;
    case "step":
      return `${paint.dim(`${(line.at_ms / 1_000).toFixed(1).padStart(5)} s`)}  ${line.text}`;
    case "ends": {
      const health = line.healthy
        ? paint.green("Cluster recovered: all replicas are in sync.")
        : paint.red("The cluster has not recovered yet. See the console's Brokers page.");
      const detail = line.problem === undefined ? [] : [paint.red(line.problem.detail), ""];
      const stopped = line.outcome === "stopped" ? ["The scenario was stopped early.", ""] : [];
      const seen = line.seen.length === 0 ? [] : ["Observed", ...line.seen.map((message) => `  ${message}`), ""];
      return [
        "",
        ...outputStrips(line.clients, paint),
        ...clientTable(line.clients),
        "",
        ...detail,
        ...stopped,
        ...seen,
        health,
      ].join("\n");
    }
  }
}

/** One character per input record. */
function outputStrips(clients: readonly LabClient[], paint: Paint): string[] {
  const width = Math.max(...clients.map(({ name }) => name.length));
  const strips = clients.flatMap(({ name, output }) => {
    if (output === undefined) return [];
    const cells = output.copies.map((count) => (count === 1 ? "." : paint.red(String(count))));
    return `${name.padEnd(width)}  ${cells.toSpliced(output.crashed_after, 0, "|").join("")}`;
  });
  const legend = paint.dim(`${"".padEnd(width)}  . once   0 lost   2 duplicated   | crash`);
  return strips.length === 0 ? [] : [...strips, legend, ""];
}

/** Names are left-aligned and numbers right-aligned. */
function clientTable(clients: readonly LabClient[]): string[] {
  const columns = labColumns(clients);
  const rows = [
    ["", ...columns.map(({ words }) => words)],
    ...clients.map((client) => [client.name, ...columns.map(({ count }) => labCell(client, count))]),
  ];
  const widths = rows[0]!.map((_, at) => Math.max(...rows.map((row) => row[at]!.length)));
  return rows.map((row) =>
    row
      .map((cell, at) => (at === 0 ? cell.padEnd(widths[at]!) : cell.padStart(widths[at]!)))
      .join("  ")
      .trimEnd(),
  );
}
