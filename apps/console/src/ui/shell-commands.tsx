import { CommandLine } from "./command-line.tsx";

/** A dialog's equivalent curl command and, if there is one, its Kafka CLI command. */
export function ShellCommands({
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
