import type { Uuid } from "@vitrine/core";

/** What identifies an item of a request, such as a partition, together with the items that contain it. */
export interface ItemKeys {
  readonly topic?: string | null;
  readonly topicId?: Uuid;
  readonly partition?: number;
  readonly group?: string | null;
  readonly transactionalId?: string | null;
  readonly memberId?: string | null;
  readonly groupInstanceId?: string | null;
  readonly producerId?: number;
  /** Any other name. `keyType` or `resourceType` specifies what it names. */
  readonly key?: unknown;
  readonly keyType?: number;
  readonly resourceType?: number;
}

export interface ErrorFields {
  readonly errorCode: number;
  readonly errorMessage: string;
}

interface LevelFields {
  /** The fields of the enclosing level that list these items. */
  readonly lists: readonly string[];
  /** The field of each key, or "" if the item is only that value. */
  readonly keys: { readonly [Key in keyof ItemKeys]: string };
}

/** One level of nesting that a request and its response share. Produce has three: message, topic and partition. */
export interface MessageLevel {
  readonly request: LevelFields;
  readonly response: LevelFields;
  readonly make: () => object;
  /** null if this level of the response has no error code. */
  readonly fail: ((error: ErrorFields) => object) | null;
}
