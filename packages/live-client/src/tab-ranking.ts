/**
 * Decides which tabs may keep an SSE stream open (PC13). Over HTTP/1.1, all tabs of a browser share six connections to
 * a server, so six streams would block every write.
 */
const STREAMS_MAX = 3;

const page = globalThis as unknown as EventTarget & { readonly document?: { readonly hidden: boolean } };

export interface TabRanking {
  mayStream(): boolean;
  leave(): void;
}

export function joinTabRanking(baseUrl: string): TabRanking {
  // A test's simulated page may have no channel, and has no other tabs.
  if (page.document === undefined || !("BroadcastChannel" in globalThis)) return { mayStream: () => true, leave() {} };
  const channel = new BroadcastChannel(`vitrine-streams ${baseUrl}`);
  const id = Math.random();
  const others = new Map<number, number>();
  const listening = new AbortController();
  let rank: number | null;
  const announce = () => channel.postMessage([id, rank]);
  const update = (event?: Event) => {
    rank = event?.type === "pagehide" ? null : id + (page.document!.hidden ? 0 : Date.now());
    announce();
  };
  channel.addEventListener("message", (event) => {
    const [other, itsRank] = (event as MessageEvent).data as [number, number | null];
    if (itsRank === null) return void others.delete(other);
    if (!others.has(other) && rank !== null) announce();
    others.set(other, itsRank);
  });
  for (const type of ["visibilitychange", "focus", "pagehide", "pageshow"])
    page.addEventListener(type, update, { signal: listening.signal });
  update();
  return {
    mayStream: () => [...others.values()].filter((other) => other > (rank ?? 0)).length < STREAMS_MAX,
    leave() {
      listening.abort();
      rank = null;
      announce();
      channel.close();
    },
  };
}
