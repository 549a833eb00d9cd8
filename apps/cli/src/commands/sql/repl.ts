/** The interactive prompt. Input that is typed or pasted while a statement runs is queued. */
import { createInterface, type Interface } from "node:readline";
import { isScriptComplete } from "@vitrine/sql/language";
import type { ClusterApi } from "@vitrine/app-server/cluster-api";
import { CommandError } from "@vitrine/app-server/command-error";
import { isAbort } from "../run-command.ts";
import { type Catalog, complete } from "./completion.ts";
import { HISTORY_ENTRIES_MAX, historyEntryOf, loadHistory, storeInHistory } from "./history.ts";
import { reportError } from "./script-error.ts";
import { CLIENT_COMMAND, type SqlSession } from "./sql-session.ts";

const PROMPT = "sql> ";
const CONTINUATION_PROMPT = "  -> ";
/** The keyboard is not read while a completion waits. */
const COMPLETION_TIMEOUT_MS = 2_000;

export async function runRepl(api: ClusterApi, session: SqlSession, signal: AbortSignal): Promise<void> {
  // Fails at once on a wrong address or password, and starts the SQL service.
  let catalog = await api.json<Catalog>("GET", "/sql/catalog", { signal });
  const currentCatalog = async () => {
    const timeout = AbortSignal.timeout(COMPLETION_TIMEOUT_MS);
    return (catalog = await api.json<Catalog>("GET", "/sql/catalog", { signal: timeout }).catch(() => catalog));
  };
  process.stderr.write(`Connected to ${api.location.url}. Type help for examples, or exit to leave.\n`);
  await new Repl(session, currentCatalog, signal).run();
}

class Repl {
  readonly #session: SqlSession;
  readonly #reader: Interface;
  /** The results may be piped elsewhere. */
  readonly #terminal = process.stdout.isTTY ? process.stdout : process.stderr;
  /** Whole inputs, the latest first. */
  readonly #history = loadHistory();
  /** Readline adds every line to this array, so it is overwritten after each. */
  readonly #recallable = [...this.#history];
  /** Complete inputs that have not run yet. */
  #queue: string[] = [];
  /** The lines of an unfinished statement. */
  #unfinished = "";
  #running: AbortController | null = null;
  #isDiscarding = false;
  #isClosed = false;
  #wake = () => {};

  constructor(session: SqlSession, currentCatalog: () => Promise<Catalog>, signal: AbortSignal) {
    this.#session = session;
    this.#reader = createInterface({
      input: process.stdin,
      output: this.#terminal,
      terminal: true,
      signal,
      history: this.#recallable,
      historySize: HISTORY_ENTRIES_MAX,
      completer: (line: string, done: (error: null, result: [string[], string]) => void) => {
        if (line.trim() === "" && this.#unfinished !== "") done(null, [[`${line}  `], line]);
        else void currentCatalog().then((catalog) => done(null, complete(this.#unfinished + line, catalog)));
      },
    });
    this.#reader.on("line", (line) => {
      if (!this.#isDiscarding) this.#accept(line);
      this.#recallable.splice(0, Infinity, ...this.#history);
    });
    this.#reader.on("SIGINT", () => this.#interrupt());
    // Readline pauses its input when the process returns from the background.
    this.#reader.on("SIGCONT", () => this.#reader.prompt(true));
    this.#reader.on("close", () => {
      this.#isClosed = true;
      this.#running?.abort();
      this.#wake();
    });
  }

  async run(): Promise<void> {
    try {
      while (!this.#isClosed) {
        const input = this.#queue.shift();
        if (input === undefined) {
          this.#prompt();
          await new Promise<void>((resolve) => (this.#wake = resolve));
        } else if ((await this.#execute(input)) === "exit") return;
      }
      this.#terminal.write("\n");
    } finally {
      this.#reader.close();
    }
  }

  async #execute(text: string): Promise<"done" | "exit"> {
    this.#running = new AbortController();
    this.#reader.setPrompt("");
    try {
      return await this.#session.run([{ name: null, text }], this.#running.signal);
    } catch (error) {
      if (error instanceof CommandError) reportError(error);
      else if (!isAbort(error)) throw error;
      return "done";
    } finally {
      this.#running = null;
    }
  }

  #accept(line: string): void {
    const input = `${this.#unfinished}${line}\n`;
    const isComplete = CLIENT_COMMAND.test(input) || isScriptComplete(input);
    this.#unfinished = isComplete ? "" : input;
    if (isComplete) {
      this.#remember(input);
      this.#queue.push(input);
      this.#wake();
    } else if (this.#running === null && this.#queue.length === 0) this.#prompt();
  }

  #remember(input: string): void {
    const entry = historyEntryOf(input);
    if (entry === null || entry === this.#history[0] || CLIENT_COMMAND.test(entry)) return;
    if (this.#history.unshift(entry) > HISTORY_ENTRIES_MAX) this.#history.pop();
    storeInHistory(entry);
  }

  #interrupt(): void {
    const isIdle = this.#running === null && this.#unfinished === "" && this.#reader.line === "";
    this.#queue = [];
    this.#unfinished = "";
    if (this.#reader.line !== "") this.#reader.write(null, { ctrl: true, name: "e" });
    this.#terminal.write("^C");
    // Only Enter makes readline leave the text on the screen and return to the end of the history.
    this.#isDiscarding = true;
    this.#reader.write(null, { name: "return" });
    this.#isDiscarding = false;
    if (isIdle) this.#terminal.write("Type exit or press Ctrl-D to leave.\n");
    this.#running?.abort();
    this.#wake();
  }

  #prompt(): void {
    this.#reader.setPrompt(this.#unfinished === "" ? PROMPT : CONTINUATION_PROMPT);
    this.#reader.prompt(true);
  }
}
