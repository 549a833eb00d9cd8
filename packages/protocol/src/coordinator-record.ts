/** A record of a coordinator's topic. A null value is a tombstone, and `version` is that of the value. */
export interface CoordinatorRecord<Type, Key, Value> {
  readonly type: Type;
  readonly key: Key;
  readonly value: Value | null;
  readonly version: number;
}
