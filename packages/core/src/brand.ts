/**
 * A value of type T that must not be confused with other values of T. The `as…` functions of this package contain the
 * only casts to it.
 */
export type Brand<T, Name extends string> = T & { readonly __brand: Name };
