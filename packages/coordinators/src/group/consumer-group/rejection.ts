import type { ErrorName, Rejection } from "@vitrine/core";

export function rejection(error: ErrorName, message: string | null = null): Rejection {
  return { error, message };
}

export function isRejection(value: object): value is Rejection {
  return "error" in value;
}
