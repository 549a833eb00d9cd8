/** The records with which CDC removes rows. */
import type { TestedSink } from "@vitrine/connect/testing";
import { TRUNCATE_HEADER } from "@vitrine/core";

type TestRecord = Parameters<TestedSink["put"]>[0][number];

const headers = [{ key: TRUNCATE_HEADER, value: "table=public.orders&id=1" }];

export const TOMBSTONE: TestRecord = { key: { value: { id: 1 } }, value: { value: null } };
export const DELETE_EVENT: TestRecord = { ...TOMBSTONE, value: { value: { before: { id: 1 }, after: null, op: "d" } } };
export const TRUNCATE_EVENT: TestRecord = { value: { value: { before: null, after: null, op: "t" } }, headers };
export const UNWRAPPED_TRUNCATE: TestRecord = { value: { value: null }, headers };
