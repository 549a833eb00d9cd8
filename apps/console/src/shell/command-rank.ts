import { type Requirement } from "../access/permission.ts";

/** An entry of the command palette. */
export interface Command {
  readonly id: string;
  readonly label: string;
  /** Other terms that find the command, separated by commas. */
  readonly keywords?: string;
  readonly group: string;
  /** An internal resource is found only by the start of its name. */
  readonly isInternal?: boolean;
  run(): void;
  /** Without these permissions, the command is listed but disabled. */
  readonly requires?: Requirement | undefined;
}

/**
 * The commands that match `query`, best first: the start of the label, the start of a word, the start of a keyword, a
 * substring, then scattered letters. Among equals, shorter labels come first.
 */
export function rankCommands<C extends Pick<Command, "label" | "keywords" | "isInternal">>(
  commands: readonly C[],
  query: string,
): C[] {
  const wanted = query.trim().toLowerCase();
  if (wanted === "") return [...commands];
  const scored: { command: C; score: number }[] = [];
  for (const command of commands) {
    const score = scoreOf(command.label.toLowerCase(), command.keywords?.toLowerCase() ?? "", wanted);
    if (score === 0 || (score !== null && command.isInternal !== true)) scored.push({ command, score });
  }
  scored.sort((a, b) => a.score - b.score || a.command.label.length - b.command.label.length);
  return scored.map(({ command }) => command);
}

/** Lower is better; null when a letter is missing. */
function scoreOf(label: string, keywords: string, wanted: string): number | null {
  const at = label.indexOf(wanted);
  if (at === 0) return 0;
  if (at > 0 && /[^a-z0-9]/.test(label[at - 1] ?? "")) return 1;
  if (` ${keywords}`.includes(` ${wanted}`)) return 2;
  if (at > 0) return 3;
  let from = 0;
  let gaps = 0;
  for (const letter of wanted) {
    const found = label.indexOf(letter, from);
    if (found === -1) return null;
    gaps += found - from;
    from = found + 1;
  }
  return 4 + gaps;
}
