/**
 * A value of type T that must not be confused with other values of T. `Offset()` and `Uuid()` validate and brand one.
 */
export type Brand<T, Name extends string> = T & { readonly __brand: Name };
