/**
 * Runs the task once a second until the returned function is called. All such tasks of a process run at the same
 * instant, because waking an idle process costs more than any of them.
 */
export function everySecond(task: () => void): () => void {
  // The next whole second that is at least half a second away, in case the timer has fired early.
  const arm = (): NodeJS.Timeout => setTimeout(run, 1_500 - (Math.round(performance.now() + 500) % 1_000)).unref();
  const run = () => {
    timer = arm();
    task();
  };
  let timer = arm();
  return () => clearTimeout(timer);
}
