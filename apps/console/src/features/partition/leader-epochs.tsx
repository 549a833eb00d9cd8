import { useQuery } from "@tanstack/react-query";
import { formatInteger, plural } from "../../format/numbers.ts";
import { http } from "../../rest/http.ts";
import { explain } from "../../rest/problem-error.ts";

const shown = 10;

/** A partition's leader epochs, reloaded when the epoch changes. */
export function LeaderEpochsTable({
  topic,
  partition,
  epoch,
  logEnd,
}: {
  topic: string;
  partition: number;
  epoch: number;
  /** The leader's log end offset; null if unknown. */
  logEnd: number | null;
}) {
  const { data, error } = useQuery({
    queryKey: ["leader-epochs", topic, partition, epoch],
    queryFn: async () => (await http.leaderEpochs(topic, { partitions: [partition], last: shown })).data[0],
    refetchInterval: ({ state }) => (state.data?.epochs === null ? 1_000 : false),
  });
  const epochs = data?.epochs ?? null;
  if (error !== null) return <p className="text-sm text-bad">{explain(error).text}</p>;
  if (epochs === null) return <p className="text-sm text-ink-3">The leader has not reported its epochs yet.</p>;
  if (epochs.length === 0) return <p className="text-sm text-ink-2">The log has no leader epochs.</p>;
  return (
    <table className="w-full text-sm num" data-testid="leader-epochs">
      <thead>
        <tr className="text-left text-xs text-ink-3">
          <th className="pb-1 font-medium">Epoch</th>
          <th className="pb-1 text-right font-medium">Start offset</th>
          <th className="pb-1 text-right font-medium">Length</th>
        </tr>
      </thead>
      <tbody>
        {epochs.map((one, at) => (
          <tr key={one.epoch} className="border-t border-line">
            <td className="py-1 font-medium">{one.epoch}</td>
            <td className="py-1 text-right">
              {one.start_offset === null ? "log start" : formatInteger(one.start_offset)}
            </td>
            <td className="py-1 text-right text-ink-2">
              {plural(
                (at === 0 ? Math.max(one.end_offset, logEnd ?? 0) : one.end_offset) - (one.start_offset ?? 0),
                "offset",
              )}
            </td>
          </tr>
        ))}
      </tbody>
    </table>
  );
}
