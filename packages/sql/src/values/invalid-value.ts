import { ValueError } from "../language/errors.ts";

const QUOTED_CHARS_MAX = 60;

export function abbreviate(text: string): string {
  return text.length > QUOTED_CHARS_MAX ? `${text.slice(0, QUOTED_CHARS_MAX)}...` : text;
}

export function invalidText(text: string, typeName: string, expected: string): ValueError {
  return new ValueError(`'${abbreviate(text)}' is not a valid ${typeName}; expected ${expected}`);
}

export function outOfRange(value: string, typeName: string, widerType: string): ValueError {
  return new ValueError(`${abbreviate(value)} is out of range for ${typeName}; use ${widerType}`);
}

export function divisionByZero(): ValueError {
  return new ValueError("division by zero; check the divisor with CASE or NULLIF");
}
