const PASSWORD_CHARACTERS_MIN = 8;
const GENERATED_CHARACTERS = 24;
/** 32 symbols, so that a random byte selects one without bias. None needs quoting or looks like another. */
const ALPHABET = "abcdefghijkmnpqrstuvwxyz23456789";

export const PASSWORD_RULE = `At least ${PASSWORD_CHARACTERS_MIN} characters.`;

export function passwordError(password: string): string | null {
  return password.length < PASSWORD_CHARACTERS_MIN
    ? `Enter a password of at least ${PASSWORD_CHARACTERS_MIN} characters.`
    : null;
}

/** 120 random bits. */
export function generatePassword(): string {
  const bytes = crypto.getRandomValues(new Uint8Array(GENERATED_CHARACTERS));
  return Array.from(bytes, (byte) => ALPHABET[byte % ALPHABET.length]).join("");
}
