/**
 * The user data that instances exchange through the group coordinator, as JSON (SG20). Later releases may add fields;
 * `version` changes only when earlier releases must not use the data.
 */

const VERSION = 1;

export interface SubscriptionData {
  readonly processId: string;
  readonly endpoint: string | null;
  /** See `topologyIdOf`. */
  readonly topologyId: string;
  readonly promised: readonly string[];
  readonly positions: readonly (readonly [taskId: string, offsetSum: number, lag: number | null])[];
}

export interface InstanceInfo {
  readonly processId: string;
  /** Where the instance serves interactive queries. */
  readonly endpoint: string | null;
  readonly activeTasks: readonly string[];
  readonly standbyTasks: readonly string[];
}

export interface AssignmentData {
  /** A restarted static member receives the assignment that was computed for its predecessor's member id. */
  readonly memberId: string;
  readonly topologyId: string;
  /** The number of source partitions that the leader knew. */
  readonly partitionCount: number;
  /** Whether tasks were withheld, so that another rebalance must follow. */
  readonly isPartial: boolean;
  readonly instances: readonly InstanceInfo[];
  /** The recipient's index in `instances`. */
  readonly index: number;
  readonly warmup: readonly string[];
  readonly promised: readonly string[];
}

/** Why the leader gave a member no tasks. Every version can read it. */
export interface Rejection {
  readonly memberId: string;
  readonly error: string;
}

type Check = (value: unknown) => boolean;

const isString: Check = (value) => typeof value === "string";
const isCount: Check = (value) => typeof value === "number" && value >= 0 && value < Infinity;
const isEndpoint: Check = (value) => value === null || isString(value);
const listOf = (check: Check) => (value: unknown) => Array.isArray(value) && value.every(check);
const shapeOf =
  <T>(fields: Record<keyof T, Check>) =>
  (value: unknown): value is T =>
    typeof value === "object" &&
    value !== null &&
    Object.entries<Check>(fields).every(([name, check]) => check(Reflect.get(value, name)));

const isSubscription = shapeOf<SubscriptionData>({
  processId: isString,
  endpoint: isEndpoint,
  topologyId: isString,
  promised: listOf(isString),
  positions: listOf(
    (row) => Array.isArray(row) && isString(row[0]) && isCount(row[1]) && (row[2] === null || isCount(row[2])),
  ),
});
const isAssignment = shapeOf<AssignmentData>({
  memberId: isString,
  topologyId: isString,
  partitionCount: isCount,
  isPartial: (value) => typeof value === "boolean",
  instances: listOf(
    shapeOf<InstanceInfo>({
      processId: isString,
      endpoint: isEndpoint,
      activeTasks: listOf(isString),
      standbyTasks: listOf(isString),
    }),
  ),
  index: isCount,
  warmup: listOf(isString),
  promised: listOf(isString),
});
const isRejection = shapeOf<Rejection>({ memberId: isString, error: isString });
const hasVersion = shapeOf<{ version: number }>({ version: isCount });

export function writeUserData(data: SubscriptionData | AssignmentData | Rejection): Uint8Array {
  return new TextEncoder().encode(JSON.stringify({ version: VERSION, ...data }));
}

/** Returns an error message if the data is unusable. */
export function readSubscriptionData(bytes: Uint8Array | null): SubscriptionData | string {
  return checked(parse(bytes), isSubscription);
}

/** Returns an error message if the data is unusable. */
export function readAssignmentData(bytes: Uint8Array | null): AssignmentData | Rejection | string {
  const data = parse(bytes);
  if (isRejection(data)) return data;
  return checked(data, (value): value is AssignmentData => isAssignment(value) && value.index in value.instances);
}

function checked<T>(data: unknown, isValid: (value: unknown) => value is T): T | string {
  if (hasVersion(data) && data.version !== VERSION)
    return `its group metadata has version ${data.version} instead of ${VERSION}; run the same release of vitrine on all instances`;
  if (hasVersion(data) && isValid(data)) return data;
  return "its group metadata is not from vitrine/streams; give each application its own application id";
}

function parse(bytes: Uint8Array | null): unknown {
  try {
    return bytes && JSON.parse(new TextDecoder().decode(bytes));
  } catch {
    return null;
  }
}
