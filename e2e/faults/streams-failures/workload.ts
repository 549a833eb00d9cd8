/** The input of the failure test, and what its results must be. Every record is a function of its id. */
export const PARTITIONS = 3;
export const WINDOW_MS = 200;
const USERS = 17;

export interface Event {
  readonly id: number;
  readonly user: string;
  readonly amount: number;
}

export interface Total {
  readonly count: number;
  readonly sum: number;
  readonly lastId: number;
}

export interface Result {
  readonly key: string;
  readonly value: unknown;
}

export const OUTPUTS = ["totals", "windows", "joined"] as const;
export type Results = Record<(typeof OUTPUTS)[number], readonly Result[]>;

export const eventOf = (id: number): Event => ({ id, user: `user-${(id * 7) % USERS}`, amount: (id % 97) + 1 });
export const receiptOf = (id: number): string => `receipt-${id}`;

/** The events have ids from 0 to `count - 1`, and timestamps from `startMs`, one millisecond apart. */
export function problemsOf(results: Results, count: number, startMs: number, isExactlyOnce: boolean): string[] {
  const events = Array.from({ length: count }, (_, id) => eventOf(id));
  const problems: string[] = [];
  const checkOccurrences = (what: string, ids: readonly number[]) => {
    const seen = Map.groupBy(ids, (id) => id);
    for (const { id } of events) {
      const times = seen.get(id)?.length ?? 0;
      if (times === 0 || (isExactlyOnce && times > 1)) problems.push(`event ${id} is ${times} times in ${what}`);
    }
  };
  checkOccurrences(
    "totals",
    results.totals.map(({ value }) => (value as Total).lastId),
  );
  checkOccurrences(
    "joined",
    results.joined.map(({ key }) => Number(key)),
  );
  for (const { key, value } of results.joined)
    if (value !== `${eventOf(Number(key)).user} ${receiptOf(Number(key))}`)
      problems.push(`event ${key} was joined as ${String(value)}`);

  const totals = Map.groupBy(results.totals, ({ key }) => key);
  for (const [user, own] of Map.groupBy(events, (event) => event.user)) {
    const updates = (totals.get(user) ?? []).map(({ value }) => value as Total);
    if (isExactlyOnce) problems.push(...runningTotalProblems(user, updates));
    const final = updates.at(-1)?.count ?? 0;
    if (final < own.length) problems.push(`${user} has a count of ${final}, not ${own.length}`);
  }
  const windows = Map.groupBy(results.windows, ({ key }) => key);
  const expected = Map.groupBy(events, ({ id, user }) => `${user}@${startMs + id - ((startMs + id) % WINDOW_MS)}`);
  for (const key of new Set([...expected.keys(), ...windows.keys()])) {
    // The record cache omits updates, but never repeats or reorders them.
    const counts = (windows.get(key) ?? []).map(({ value }) => value as number);
    const [final = 0, wanted = 0] = [counts.at(-1), expected.get(key)?.length];
    const isExact = final === wanted && counts.every((value, at) => value > (counts[at - 1] ?? 0));
    if (isExactlyOnce ? !isExact : final < wanted)
      problems.push(`window ${key} has counts ${counts.join()}, but ${wanted} events`);
  }
  return problems;
}

/** Events of different input partitions may interleave in any order, which `lastId` reveals. */
function runningTotalProblems(user: string, updates: readonly Total[]): string[] {
  const lastIds = new Map<number, number>();
  let sum = 0;
  for (const [index, total] of updates.entries()) {
    const event = eventOf(total.lastId);
    sum += event.amount;
    const isInOrder = event.id > (lastIds.get(event.id % PARTITIONS) ?? -1);
    lastIds.set(event.id % PARTITIONS, event.id);
    if (total.count !== index + 1 || total.sum !== sum || event.user !== user || !isInOrder)
      return [`update ${index + 1} of ${user} is ${JSON.stringify(total)}; expected sum ${sum}, in input order`];
  }
  return [];
}
