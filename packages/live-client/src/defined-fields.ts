type Defined<Fields> = { [Name in keyof Fields]?: Exclude<Fields[Name], undefined> };

/** The fields that have a value, to be spread into an object whose optional fields must not be `undefined`. */
export function definedFields<Fields extends object>(fields: Fields): Defined<Fields> {
  // It runs for every record, and `Object.fromEntries` takes several times as long.
  const defined: Partial<Fields> = {};
  for (const name in fields) if (fields[name] !== undefined) defined[name] = fields[name];
  return defined as Defined<Fields>;
}
