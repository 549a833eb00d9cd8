/** Turns the options of `vitrine acls` and `vitrine tokens` into resources and grants. No I/O. */
import { type AclOperation, type AclResourceType, CLUSTER_RESOURCE, type Grant } from "@vitrine/core";
import { CommandError } from "@vitrine/app-server/command-error";

export interface ResourceOptions {
  readonly topic?: readonly string[];
  readonly group?: readonly string[];
  readonly transactionalId?: readonly string[];
  readonly subject?: readonly string[];
  readonly cluster?: boolean;
}

export interface GrantOptions extends ResourceOptions {
  readonly operation?: readonly AclOperation[];
  readonly prefixed?: boolean;
  readonly producer?: boolean;
  readonly consumer?: boolean;
}

type Resource = Pick<Grant, "resourceType" | "resourceName">;
type Preset = Readonly<Partial<Record<AclResourceType, readonly AclOperation[]>>>;

export const RESOURCE_FLAGS = "--topic, --group, --transactional-id, --subject or --cluster";

/** The operations that `kafka-acls.sh` grants for the same flags. */
const PRODUCER: Preset = { TOPIC: ["WRITE", "DESCRIBE", "CREATE"], TRANSACTIONAL_ID: ["WRITE", "DESCRIBE"] };
const CONSUMER: Preset = { TOPIC: ["READ", "DESCRIBE"], GROUP: ["READ"] };

export function resourcesOf(options: ResourceOptions): Resource[] {
  const named = (resourceType: AclResourceType, names: readonly string[] = []) =>
    names.map((resourceName) => ({ resourceType, resourceName }));
  return [
    ...named("TOPIC", options.topic),
    ...named("GROUP", options.group),
    ...named("TRANSACTIONAL_ID", options.transactionalId),
    ...named("SUBJECT", options.subject),
    ...named("CLUSTER", options.cluster ? [CLUSTER_RESOURCE] : []),
  ];
}

export function grantsOf(options: GrantOptions): Grant[] {
  const resources = resourcesOf(options);
  if (resources.length === 0) throw new CommandError(`Name a resource with ${RESOURCE_FLAGS}.`);
  if (options.consumer && !(options.topic && options.group))
    throw new CommandError("--consumer needs --topic and --group.");
  if (options.producer && !options.topic) throw new CommandError("--producer needs --topic.");
  const presets = [...(options.producer ? [PRODUCER] : []), ...(options.consumer ? [CONSUMER] : [])];
  return resources.flatMap((resource) => {
    const { resourceType, resourceName } = resource;
    const operations = new Set([
      ...(options.operation ?? []),
      ...presets.flatMap((preset) => preset[resourceType] ?? []),
    ]);
    if (operations.size === 0)
      throw new CommandError(
        `No operation for ${resourceType} ${resourceName}; pass --operation, --producer or --consumer.`,
      );
    const patternType = options.prefixed && resourceType !== "CLUSTER" ? "PREFIXED" : "LITERAL";
    return Array.from(operations, (operation): Grant => ({ ...resource, patternType, operation }));
  });
}
