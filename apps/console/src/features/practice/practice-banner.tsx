import { Play, Square } from "lucide-react";
import { useStore } from "zustand";
import { plural } from "../../format/numbers.ts";
import { TopicLink } from "../../shell/links.tsx";
import { Button } from "../../ui/button.tsx";
import { runningPractice } from "./running-practice.ts";

/** Shows the practice clients on every page that lacks their own controls. */
export function PracticeBanner() {
  const practice = useStore(runningPractice);
  if (practice === null || practice.isShown) return null;
  const { topic, isFlowing, consumerCount, stop } = practice;
  const clients = [
    ...(isFlowing ? ["a flow of writes"] : []),
    ...(consumerCount > 0 ? [plural(consumerCount, "consumer")] : []),
  ];
  return (
    <section
      aria-label="Practice clients"
      data-testid="practice-banner"
      className="flex items-center gap-2.5 border-b border-line bg-accent-soft px-3 py-1.5 text-sm text-ink sm:px-5"
    >
      <Play aria-hidden size={16} className="shrink-0 text-accent" />
      <p className="min-w-0 flex-1 wrap-anywhere">
        This tab runs {clients.join(" and ")} on <TopicLink topic={topic} className="font-medium underline" />.
      </p>
      <Button size="small" icon={<Square aria-hidden size={11} />} onClick={stop} data-testid="practice-stop">
        Stop
      </Button>
    </section>
  );
}
