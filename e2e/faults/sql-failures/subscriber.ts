/** A subscriber to the table TOTALS that can move between servers. */
import { SseReader } from "../../fixtures/http/sse.ts";
import { differences, parseExactly } from "./model.ts";

const WAIT_MS = 90_000;

export class Subscriber {
  /** Every update that it has received, as in the topic: without the key. */
  readonly updates: string[] = [];
  /** Resets after a resume, and updates that were repeated or went backwards. */
  readonly problems: string[] = [];
  /** The count, units and price by user. */
  readonly #sums = new Map<string, readonly string[]>();
  #cursor: string | null = null;
  #reader: SseReader | null = null;

  /** Resolves when it has caught up, and stays connected. */
  async connect(url: string): Promise<void> {
    this.close();
    const query = this.#cursor === null ? "" : `?cursor=${this.#cursor}`;
    this.#reader = await SseReader.open(`${url}/sql/tables/TOTALS/changes${query}`);
    await this.#readUntil("the subscriber to catch up", (event) => event === "caught-up");
  }

  async untilRows(expected: readonly string[]): Promise<void> {
    const rows = () => Array.from(this.#sums, ([user, sums]) => [user, ...sums].join(" "));
    const isEqual = () => differences("", rows(), expected).length === 0;
    if (!isEqual()) await this.#readUntil("the subscriber's final rows", isEqual);
  }

  close(): void {
    this.#reader?.close();
  }

  async #readUntil(what: string, isDone: (event: string) => boolean): Promise<void> {
    await this.#reader!.next(
      ({ event, data, id }) => {
        if (event === "reset" && this.#cursor !== null) this.problems.push(`a subscription was reset: ${data}`);
        if (event === "rows") for (const row of (parseExactly(data) as { rows: string[][] }).rows) this.#apply(row);
        this.#cursor = id ?? this.#cursor;
        return isDone(event);
      },
      what,
      WAIT_MS,
    );
  }

  #apply([user, lastId, ...sums]: readonly string[]): void {
    const previous = Number(this.#sums.get(user!)?.[0] ?? 0);
    if (Number(sums[0]) <= previous)
      this.problems.push(`a subscriber got count ${sums[0]} of ${user} after ${previous}`);
    this.#sums.set(user!, sums);
    this.updates.push([lastId, ...sums].join(" "));
  }
}
