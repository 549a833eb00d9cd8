/** Decides when metadata is refreshed, and for which topics. A state machine without I/O; SPEC.md has its rules. */
import { checkTopicName } from "@vitrine/core";

const MAX_AGE_MS = 1_000;
const CONFIG_MAX_AGE_MS = 10_000;
/** A broker may apply an altered config some time after the controller has confirmed it. */
const CONFIG_PROPAGATION_MS = 5_000;
const PAUSE_MIN_MS = 50;
/** The default of `retry.backoff.ms` in Kafka's clients. */
const RETRY_BACKOFF_MS = 100;
/** Retries that last longer than any failover are left to the full refreshes. */
const FAILOVER_MAX_MS = 30_000;
const RETRIES_RESET_MS = 2_000;
/** Refreshing may take at most a tenth of the time. */
const PAUSE_PER_WORK = 9;
/** The default of `metadata.max.idle.ms` in Kafka's producer. */
const MAX_IDLE_MS = 300_000;
/** The most topics with an early refresh or altered configs, and the most tracked names that do not exist. */
const NAMES_MAX = 1_000;

/** A topic name, or null for everything that is tracked. */
type Key = string | null;

export interface Refresh {
  /** Covers everything that is tracked. */
  readonly isFull: boolean;
  /** null: lists all topics. */
  readonly topics: readonly string[] | null;
  /** Topics whose known configs are read again; null: all cached topics. */
  readonly configs: readonly string[] | null;
}

/** The time that brokers spent on the last two refreshes of one kind, and when the last one ended. */
interface Cost {
  readonly workMs: readonly [number, number];
  readonly endedMs: number;
}

export class RefreshSchedule {
  readonly #tracksCluster: boolean;
  /** When each tracked topic was last looked up; for null, when the topics were last listed. */
  readonly #usedMs = new Map<Key, number>();
  /** Tracked, but not yet covered by a finished refresh. */
  readonly #unloaded = new Set<Key>();
  /** The due times of early refreshes. */
  readonly #pending = new Map<Key, number>();
  /** The first and the last request of each current series of retries. */
  readonly #retries = new Map<Key, { readonly firstMs: number; readonly lastMs: number }>();
  readonly #alteredMs = new Map<string, number>();
  #configsReadMs = Number.NEGATIVE_INFINITY;
  #full: Cost = { workMs: [0, 0], endedMs: Number.NEGATIVE_INFINITY };
  #named: Cost = this.#full;
  #inFlight: { readonly isFull: boolean; readonly loads: readonly Key[] } | null = null;
  #hasFailed = false;

  constructor(tracksCluster: boolean) {
    this.#tracksCluster = tracksCluster;
  }

  get isRefreshing(): boolean {
    return this.#inFlight !== null;
  }

  /** Whether no broker responded to the last refresh. */
  get hasFailed(): boolean {
    return this.#hasFailed;
  }

  isTracked(key: Key): boolean {
    return this.#tracksCluster || this.#usedMs.has(key);
  }

  isLoading(key: Key): boolean {
    return this.#unloaded.has(key);
  }

  /** Records a lookup of a topic, or with null a listing. Returns true if tracking begins with it (MD2, MD3). */
  use(key: Key, nowMs: number): boolean {
    if (this.#tracksCluster) return false;
    const isNew = !this.#usedMs.has(key);
    if (isNew && !isValid(key)) return false;
    this.#usedMs.set(key, nowMs);
    if (isNew) this.#unloaded.add(key);
    return isNew;
  }

  /** Makes a refresh with configs due at once, as for a key that was never loaded (MD18). */
  reload(key: Key, nowMs: number): void {
    if (!isValid(key)) return;
    this.use(key, nowMs);
    this.#unloaded.add(key);
    this.configsAltered(key, nowMs);
  }

  /** Requests an early refresh (MD5, MD6). */
  request(key: Key, attempt: "first" | "retry", nowMs: number): void {
    if (!isValid(key)) return;
    if (key !== null && !this.#retries.has(key) && this.#retries.size >= NAMES_MAX) return;
    if (key !== null) this.use(key, nowMs);
    const series = this.#retries.get(key);
    const isRepeated = attempt === "retry" && series !== undefined && nowMs - series.lastMs < RETRIES_RESET_MS;
    const firstMs = isRepeated ? series.firstMs : nowMs;
    this.#retries.set(key, { firstMs, lastMs: nowMs });
    const backoffMs = nowMs - firstMs < FAILOVER_MAX_MS ? RETRY_BACKOFF_MS : MAX_AGE_MS;
    const dueMs = isRepeated ? nowMs + backoffMs : nowMs;
    this.#pending.set(key, Math.min(this.#pending.get(key) ?? dueMs, dueMs));
  }

  /** Records that this engine altered the configs of a topic, or with null of the brokers (MD9). */
  configsAltered(key: Key, nowMs: number): void {
    if (key === null || this.#alteredMs.size >= NAMES_MAX) this.#configsReadMs = Number.NEGATIVE_INFINITY;
    else this.#alteredMs.set(key, nowMs);
  }

  /** When the next refresh is due; infinity while one is in flight. */
  dueMs(): number {
    return this.#inFlight === null ? Math.min(this.#fullDueMs(), this.#namedDueMs()) : Number.POSITIVE_INFINITY;
  }

  /** Starts the refresh that is due. */
  begin(nowMs: number): Refresh {
    const isFull = this.#fullDueMs() <= Math.max(nowMs, this.#namedDueMs());
    const loads = [...this.#unloaded].filter((key) => isFull || key !== null);
    const keys = isFull ? [...this.#usedMs.keys()] : [...new Set([...this.#pending.keys(), ...loads])];
    const names = keys.filter((key) => key !== null);
    for (const key of this.#pending.keys()) if (isFull || key !== null) this.#pending.delete(key);
    for (const [key, { lastMs }] of this.#retries) if (nowMs - lastMs >= RETRIES_RESET_MS) this.#retries.delete(key);
    for (const [name, alteredMs] of this.#alteredMs)
      if (nowMs - alteredMs >= CONFIG_PROPAGATION_MS) this.#alteredMs.delete(name);
    const areConfigsOld = isFull && nowMs - this.#configsReadMs >= CONFIG_MAX_AGE_MS;
    if (areConfigsOld) this.#configsReadMs = nowMs;
    this.#inFlight = { isFull, loads };
    return {
      isFull,
      topics: isFull && this.isTracked(null) ? null : names,
      configs: areConfigsOld ? null : [...this.#alteredMs.keys()],
    };
  }

  /** `workMs`: the time of the successful requests. Waiting for an unresponsive broker is not load. */
  end(succeeded: boolean, workMs: number, nowMs: number): void {
    const { isFull, loads } = this.#inFlight!;
    this.#inFlight = null;
    this.#hasFailed = !succeeded;
    for (const key of loads) this.#unloaded.delete(key);
    if (isFull) this.#full = { workMs: [this.#full.workMs[1], workMs], endedMs: nowMs };
    else this.#named = { workMs: [this.#named.workMs[1], workMs], endedMs: nowMs };
  }

  /** The listing and the nonexistent names that need not be tracked any longer (MD10). */
  idle(exists: (name: string) => boolean, nowMs: number): readonly Key[] {
    const newestFirst = [...this.#usedMs]
      .filter(([key]) => key === null || !exists(key))
      .toSorted((a, b) => b[1] - a[1]);
    return newestFirst.flatMap(([key, usedMs], index) =>
      nowMs - usedMs >= MAX_IDLE_MS || (key !== null && index >= NAMES_MAX) ? [key] : [],
    );
  }

  untrack(key: Key): void {
    this.#usedMs.delete(key);
    this.#unloaded.delete(key);
  }

  #fullDueMs(): number {
    if (this.#hasFailed) return this.#lastEndedMs() + MAX_AGE_MS;
    if (this.#unloaded.has(null)) return this.#lastEndedMs();
    const wantedMs = Math.min(this.#full.endedMs + MAX_AGE_MS, this.#pending.get(null) ?? Number.POSITIVE_INFINITY);
    return Math.max(wantedMs, this.#earliestMs(this.#full));
  }

  #namedDueMs(): number {
    let wantedMs = Number.POSITIVE_INFINITY;
    if (this.#hasFailed) return wantedMs;
    if (this.#unloaded.size > 0) return this.#lastEndedMs();
    for (const [key, dueMs] of this.#pending) if (key !== null) wantedMs = Math.min(wantedMs, dueMs);
    return Math.max(wantedMs, this.#earliestMs(this.#named));
  }

  /** One slow refresh means a busy broker; two mean a large cluster (MD7). */
  #earliestMs({ workMs, endedMs }: Cost): number {
    return Math.max(this.#lastEndedMs() + PAUSE_MIN_MS, endedMs + Math.min(...workMs) * PAUSE_PER_WORK);
  }

  #lastEndedMs(): number {
    return Math.max(this.#full.endedMs, this.#named.endedMs);
  }
}

/** An illegal name cannot exist, and might not fit into a request. */
function isValid(key: Key): boolean {
  return key === null || checkTopicName(key) === null;
}
