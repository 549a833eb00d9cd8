/**
 * Parses the body of `POST /transactions:run`: records for several topics, group offsets, and the members that commit
 * them.
 */
import type { OffsetsByTopic } from "@vitrine/api";
import { objectOf } from "@vitrine/core";
import { asOffsets } from "@vitrine/operations";
import { type AddressedEnvelope, parseAddressedRecords, withPosition, invalidEnvelope } from "../../body/envelope.ts";
import { scanText, walkObject, type Span } from "../../body/json-scanner.ts";
import type { MemberIdentity } from "../../groups/member-identity.ts";

/** The next offset to read of a partition, for a group. */
export interface OffsetOfGroup {
  readonly group: string;
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
}

export interface TransactionBody {
  readonly records: readonly AddressedEnvelope[];
  readonly offsets: readonly OffsetOfGroup[];
  /** The member that commits each group's offsets: the name of an HTTP member, or any member's id and generation. */
  readonly members: ReadonlyMap<string, string | MemberIdentity>;
}

const OPEN_BRACE = 0x7b;
const GENERATION_MAX = 2 ** 31 - 1;
const PARTS = ["records", "offsets", "members"];

/**
 * Parses `{"records":[{"topic":...,"value":...}], "offsets":{"group":{"topic":{"0":42}}}, "members":{"group":"name"}}`.
 * Values retain their original bytes. Fails with 422 and a JSON Pointer.
 */
export function parseTransactionBody(bytes: Uint8Array, now: number): TransactionBody {
  return withPosition(bytes, () => {
    const text = scanText(bytes);
    if (bytes[text.start] !== OPEN_BRACE) throw invalidEnvelope("", 'must be {"records":[...], "offsets":{...}}');
    const parts = new Map<string, Span>();
    walkObject(bytes, text.start, text.end, (name, value) => {
      if (!PARTS.includes(name))
        throw invalidEnvelope(`/${name.slice(0, 100)}`, "is not a known field; use records, offsets or members");
      if (parts.has(name)) throw invalidEnvelope(`/${name}`, "is specified twice");
      parts.set(name, value);
    });
    const [records, offsets, members] = PARTS.map((name) => parts.get(name));
    const read = ({ start, end }: Span): unknown => JSON.parse(Buffer.from(bytes.subarray(start, end)).toString());
    const body = {
      records: records ? parseAddressedRecords(bytes, records, now, "/records") : [],
      offsets: offsets ? parseOffsets(read(offsets)) : [],
      members: members ? parseMembers(read(members)) : new Map<string, string | MemberIdentity>(),
    };
    for (const group of body.members.keys())
      if (!body.offsets.some((offset) => offset.group === group))
        throw invalidEnvelope(`/members/${group}`, "has no offsets to commit: /offsets does not include this group");
    if (body.records.length === 0 && body.offsets.length === 0)
      throw invalidEnvelope("", "has neither records nor offsets");
    return body;
  });
}

function parseOffsets(input: unknown): OffsetOfGroup[] {
  const offsets: OffsetOfGroup[] = [];
  for (const [group, topics] of entriesOf(input, "/offsets"))
    for (const [topic, partitions] of entriesOf(topics, `/offsets/${group}`))
      for (const [partition, offset] of entriesOf(partitions, `/offsets/${group}/${topic}`)) {
        const at = `/offsets/${group}/${topic}/${partition}`;
        if (!/^\d{1,9}$/.test(partition)) throw invalidEnvelope(at, "is not a partition number");
        if (typeof offset !== "number" || !Number.isSafeInteger(offset) || offset < 0)
          throw invalidEnvelope(at, "must be the offset of the next record to read");
        offsets.push({ group, topic, partition: Number(partition), offset });
      }
  return offsets;
}

function parseMembers(input: unknown): Map<string, string | MemberIdentity> {
  const members = new Map<string, string | MemberIdentity>();
  for (const [group, member] of entriesOf(input, "/members", '{"group":"member"}')) {
    const at = `/members/${group}`;
    members.set(group, typeof member === "string" && member !== "" ? member : parseIdentity(member, at));
  }
  return members;
}

const IDENTITY = 'must be a member name or {"member_id":"...","generation":7}';
const IDENTITY_PARTS = ["member_id", "generation", "instance_id"];

function parseIdentity(input: unknown, at: string): MemberIdentity {
  const parts = new Map(typeof input === "object" && input !== null ? Object.entries(input) : []);
  const unknownField = [...parts.keys()].find((name) => !IDENTITY_PARTS.includes(name));
  const [memberId, generation, instanceId = null] = IDENTITY_PARTS.map((name): unknown => parts.get(name));
  const isComplete = typeof memberId === "string" && memberId !== "" && Number.isInteger(generation);
  if (!isComplete || unknownField !== undefined) throw invalidEnvelope(at, IDENTITY);
  if (Number(generation) < 0 || Number(generation) > GENERATION_MAX)
    throw invalidEnvelope(`${at}/generation`, "is not a valid generation");
  if (instanceId !== null && typeof instanceId !== "string")
    throw invalidEnvelope(`${at}/instance_id`, "must be a string");
  return { member: memberId, memberId, generation: Number(generation), instanceId };
}

function entriesOf(value: unknown, pointer: string, form = '{"group":{"topic":{"0":42}}}'): [string, unknown][] {
  if (typeof value !== "object" || value === null || Array.isArray(value))
    throw invalidEnvelope(pointer, `must be an object: ${form}`);
  return Object.entries(value);
}

/** Nests offsets by group, topic and partition, as in the request. */
export function offsetsByGroup(offsets: readonly OffsetOfGroup[]): Readonly<Record<string, OffsetsByTopic>> {
  return objectOf(
    Array.from(
      Map.groupBy(offsets, ({ group }) => group),
      ([group, of]) => [group, asOffsets(of)],
    ),
  );
}
