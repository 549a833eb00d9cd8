import { CommandLine } from "./command-line.tsx";

/** What a dialog does, as a line of curl and, where Kafka's own tools can do it, as theirs. */
export function ShellLines({
  curl,
  kafka,
  testId = "curl",
}: {
  curl: string;
  kafka?: string | undefined;
  testId?: string;
}) {
  return (
    <div className="flex flex-col gap-3">
      <CommandLine command={curl} testId={testId} />
      {kafka !== undefined && <CommandLine command={kafka} label="Kafka CLI" testId={`${testId}-kafka`} />}
    </div>
  );
}
