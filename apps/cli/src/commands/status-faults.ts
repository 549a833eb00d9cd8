/** The active fault rules in `vitrine status`. */
import type { ClusterReply, FaultList } from "@vitrine/api";
import { counted } from "@vitrine/core";
import type { Send } from "@vitrine/app-server/send-request";
import { escapeText } from "@vitrine/app-server/terminal-text";

const TIMEOUT_MS = 5_000;

export interface ActiveFaults {
  readonly active: number;
  /** Those that the caller may list, at the gateways that responded. */
  readonly rules: readonly {
    readonly id: number;
    readonly gateway: string;
    readonly description: string;
    readonly hits: number;
  }[];
}

/** Never rejects. Any broker counts the rules of all gateways, and reports the count to every user. */
export async function readFaults(
  send: Send,
  brokers: readonly string[],
  gateways: readonly string[],
): Promise<ActiveFaults> {
  const done = new AbortController();
  const read = async <Reply>(url: string) => {
    const response = await send(url, { signal: AbortSignal.any([done.signal, AbortSignal.timeout(TIMEOUT_MS)]) });
    if (!response.ok) throw new Error(`${url} responded with ${response.status}`);
    return JSON.parse(await response.text()) as Reply;
  };
  const countAt = (urls: readonly string[]) =>
    Promise.any(urls.map(async (url) => (await read<ClusterReply>(`${url}/v1/cluster`)).fault_rules ?? 0));
  const listAt = async (gateway: string) =>
    (await read<FaultList>(`${gateway}/v1/faults`)).faults
      .filter((fault) => fault.state === "active" || typeof fault.holds_until_ms === "number")
      .map(({ id, description, hits }) => ({ id, gateway, description, hits }));
  const count = await countAt(brokers)
    .catch(() => countAt(gateways))
    .catch(() => 0);
  const rules = count === 0 ? [] : (await Promise.all(gateways.map((url) => listAt(url).catch(() => [])))).flat();
  // A request to a frozen broker would keep the process alive.
  done.abort();
  return { active: Math.max(count, rules.length), rules };
}

/** `clearCommand` removes the rules of one gateway. */
export function faultLines({ active, rules }: ActiveFaults, clearCommand: (gateway: string) => string): string[] {
  if (active === 0) return [];
  const unlisted = active - rules.length;
  return [
    `${counted(active, "active fault rule")}; client requests may fail on purpose:`,
    ...rules.map(({ id, description, hits }) => escapeText(`  Rule ${id}  ${description} (${counted(hits, "hit")})`)),
    ...(unlisted > 0
      ? [`  ${unlisted} not listed: only an administrator sees a rule, at the gateway that has it`]
      : []),
    ...Array.from(new Set(rules.map(({ gateway }) => gateway)), (gateway) => `  To remove: ${clearCommand(gateway)}`),
  ];
}
