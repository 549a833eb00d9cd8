import { describeSpans, type ReplicaDamage } from "@vitrine/api";
import { formatInteger, plural } from "../../../format/numbers.ts";
import { useTopicInfo } from "../../../live/selectors.ts";
import { CommandLine } from "../../../ui/command-line.tsx";
import { Status } from "../../../ui/status.tsx";

const listedMax = 6;

/** Lists the replicas with unreadable offsets, first those that need an operator. Renders nothing if there are none. */
export function DamagedReplicas({ topic }: { topic: string }) {
  const damage = useTopicInfo(topic)?.damage ?? [];
  if (damage.length === 0) return null;
  const withoutCopy = damage.filter(({ state }) => state === "no-copy");
  const listed = [...withoutCopy, ...damage.filter(({ state }) => state !== "no-copy")].slice(0, listedMax);
  const [first] = withoutCopy;
  return (
    <section
      aria-label="Damaged replicas"
      className="panel flex flex-col gap-2 px-4 py-3 text-sm"
      data-testid="damaged-replicas"
    >
      <Status tone={first ? "bad" : "warn"}>{plural(damage.length, "damaged replica")}</Status>
      <ul className="flex flex-col gap-1">
        {listed.map((replica) => (
          <li key={`${replica.partition}/${replica.broker}`}>
            <span className="font-medium">
              Partition {replica.partition} on broker {replica.broker}:
            </span>{" "}
            {describeSpans(replica.ranges, replica.offsets)}.{" "}
            <span className="text-ink-2">{describeState(replica)}</span>
          </li>
        ))}
        {damage.length > listedMax && (
          <li className="text-ink-2">and {formatInteger(damage.length - listedMax)} more</li>
        )}
      </ul>
      {first && (
        <CommandLine
          label="Start any stopped replica or restore the data file. Otherwise, give up these records permanently:"
          command={`npx vitrine topics accept-loss ${topic} --partition ${first.partition}`}
          testId="accept-loss-command"
        />
      )}
    </section>
  );
}

function describeState({ state, unavailable }: ReplicaDamage): string {
  if (state === "repairing") return "Repair in progress.";
  const waiting =
    unavailable.length > 0 ? ` Broker ${unavailable.join(" or ")} may have one, but does not respond.` : "";
  return `Reads fail, because no good copy was found.${waiting}`;
}
