// SPDX-License-Identifier: Apache-2.0
// The parsing of numbers by `strtol`, `strtod` and their relatives, and the directives of `sscanf`.
// Each loop tests for the terminator by itself, which tells a proof that it stays in its string.

// The value of a digit, or 36 for another character.
unsigned __digit(int32_t c) {
  return c >= '0' && c <= '9' ? c - '0' : (c | 32) >= 'a' && (c | 32) <= 'z' ? (c | 32) - 'a' + 10 : 36;
}

// In glibc's locales, no single byte outside ASCII is white space.
const CHAR *__skip_blanks_CHAR(const CHAR *at) {
  while (*at == ' ' || (*at >= '\t' && *at <= '\r') || __locale_effect((sizeof *at > 1 || !__is_glibc()) && (*at < 0 || *at > 127))) at++;
  return at;
}

// The result for a magnitude that may be too `large` for its own type. `most` and `least` are the
// largest magnitudes of a positive and of a negative result. They are equal for unsigned types, which
// saturate at their maximum for either sign.
uint64_t __saturated(uint64_t value, _Bool negative, _Bool large, uint64_t most, uint64_t least) {
  uint64_t limit = negative ? least : most;
  if (!large && value <= limit) return negative ? -value : value;
  __set_errno(34); // ERANGE
  return negative && most != least ? -limit : limit;
}

// Whether `0b` is a prefix depends on the version of the library and on the macros that select features.
_Bool __accepts_binary_prefix(void) { return __has_c23_numbers() || __unmodelled_bool(); }

// Whether `sscanf` converts an incomplete item, such as "0x" or "1e". glibc 2.41 does, and 2.43 does not.
_Bool __accepts_incomplete_item(void) { return __unmodelled_bool(); }

// Parses an integer.
uint64_t __number_CHAR(const CHAR *text, CHAR **end, int base, uint64_t most, uint64_t least) {
  if (base < 0 || base == 1 || base > 36) {
    __set_errno(22); // EINVAL
    return 0;
  }
  const CHAR *at = __skip_blanks_CHAR(text);
  _Bool negative = *at == '-', large = 0;
  if (*at == '-' || *at == '+') at++;
  if ((base == 0 || base == 16) && *at == '0' && (at[1] == 'x' || at[1] == 'X') && __digit(at[2]) < 16) {
    at += 2;
    base = 16;
  }
  if ((base == 0 || base == 2) && *at == '0' && (at[1] == 'b' || at[1] == 'B') && __digit(at[2]) < 2 && __accepts_binary_prefix()) {
    at += 2;
    base = 2;
  }
  if (base == 0) base = *at == '0' ? 8 : 10;
  const CHAR *first = at;
  uint64_t value = 0;
  for (; *at; at++) {
    unsigned digit = base > 10 ? __digit(*at) : *at >= '0' && *at <= '9' ? *at - '0' : 36;
    if (digit >= base) break;
    large |= value > ~0ull / base;
    value = value * base + digit;
    large |= value < digit;
  }
  // musl sets EINVAL.
  if (!__is_glibc() && at == first) __clobber_errno();
  // newlib reads no digit of a prefix that stands alone.
  if (!__is_glibc() && at == first + 1 && *first == '0' && (*at | 32) == 'x' && __unmodelled_bool()) at = first;
  if (end) *end = (CHAR *)(at != first ? at : text);
  return __saturated(value, negative, large, most, least);
}

// Rounds `digits` times a power of ten to `double`, or to `float` if it `is_single`. That is exact
// if both factors can be represented (Clinger, 1990), and otherwise over-approximated.
double __decimal(int64_t digits, int32_t exponent, _Bool is_single) {
  is_single |= sizeof(double) < 8;
  int64_t most = is_single ? 1ll << 24 : 1ll << 53;
  uint32_t steps = exponent < 0 ? -exponent : exponent;
  // avr-libc rounds after each of several multiplications.
  uint32_t most_steps = sizeof(int) < 4 ? 0 : is_single ? 10 : 22;
  if (digits > most || digits < -most || steps > most_steps) {
    __clobber_errno();
    return is_single ? __unmodelled_float() : __unmodelled_double();
  }
  if (steps == 0) return digits;
  double power = 1;
  if (steps & 1) power *= 1e1;
  if (steps & 2) power *= 1e2;
  if (steps & 4) power *= 1e4;
  if (steps & 8) power *= 1e8;
  if (steps & 16) power *= 10000000000000000ll; // With some options, 1e16 is a `float`.
  if (is_single) return exponent < 0 ? (float)digits / (float)power : (float)digits * (float)power;
  return exponent < 0 ? digits / power : digits * power;
}

// Over-approximates the rest of a floating-point number, from `at` on.
double __any_real(const char *at, const char **end, _Bool is_single) {
  __clobber_errno();
  if (__unmodelled_bool()) return 0;
  while (*at && __unmodelled_bool()) at++;
  *end = at;
  return is_single ? __unmodelled_float() : __unmodelled_double();
}

// Parses a floating-point number of at most `width` characters; `*end` is null if there is none.
// A conversion of `sscanf` consumes an incomplete exponent, or fails. Infinities, NaNs and hexadecimal
// numbers are over-approximated. So is what may be the decimal point of a locale other than "C".
double __parse_real(const char *at, size_t width, const char **end, _Bool is_single, _Bool is_scanned) {
  _Bool negative = *at == '-', has_digits = 0, has_point = 0;
  if (*at == '-' || *at == '+') at++, width--;
  *end = 0;
  // Both stop growing beyond the values that `__decimal` computes with.
  uint64_t digits = 0;
  uint32_t decimals = 0, written = 0;
  for (; width > 0 && *at; at++, width--) {
    unsigned char digit = *at - '0';
    if (digit < 10) {
      if (digits < 1ull << 54) digits = digits * 10 + digit;
      if (has_point && decimals < 1000) decimals++;
      has_digits = 1;
    } else if (__locale_effect(*at == '.' || *at == ',' || *at < 0 || *at > 127)) {
      return __any_real(at, end, is_single);
    } else if (*at == '.' && !has_point) {
      has_point = 1;
    } else {
      break;
    }
  }
  _Bool is_word = !has_digits && (*at == 'i' || *at == 'I' || *at == 'n' || *at == 'N');
  if (is_word || (has_digits && digits == 0 && (*at == 'x' || *at == 'X'))) return __any_real(at, end, is_single);
  if (!has_digits) return 0;
  *end = at;
  _Bool is_small = 0;
  if (width > 0 && (*at == 'e' || *at == 'E')) {
    at++, width--;
    is_small = width > 0 && *at == '-';
    if (width > 0 && (*at == '-' || *at == '+')) at++, width--;
    if (is_scanned && !(width > 0 && *at >= '0' && *at <= '9')) *end = __accepts_incomplete_item() ? at : 0;
    for (; width > 0 && *at >= '0' && *at <= '9'; width--) {
      if (written < 1000) written = written * 10 + (unsigned char)(*at - '0');
      *end = ++at;
    }
  }
  if (digits == 0) return negative ? -0.0 : 0.0;
  int32_t exponent = decimals >= 1000 || written >= 1000 ? 1000 : (is_small ? -written : written) - decimals;
  return __decimal(negative ? -digits : digits, exponent, is_single);
}

// `strtod`, or `strtof` if it `is_single`.
double __real_number(const char *text, char **end, _Bool is_single) {
  const char *after;
  double value = __parse_real(__skip_blanks_char(text), ~(size_t)0, &after, is_single, 0);
  if (!__is_glibc() && !after) __clobber_errno();
  if (end) *end = (char *)(after ? after : text);
  return value;
}

// The `__match` functions apply a conversion of `sscanf` to at most `width` characters, of which there
// is at least one. They return the end of the match, or null if it fails. Only if the conversion
// `is_stored` do they use the destination.
const char *__match_integer_BYTES(const char *at, size_t width, _Bool is_stored, uintBITS_t *to, unsigned base, _Bool is_signed) {
  _Bool negative = *at == '-', large = 0, has_digits = 0, has_prefix = 0;
  if (*at == '-' || *at == '+') at++, width--;
  if ((base == 0 || base == 16) && width > 0 && *at == '0') {
    at++, width--;
    if (width > 0 && (*at == 'x' || *at == 'X')) at++, width--, base = 16, has_prefix = 1;
    if (base == 0 && width > 0 && (*at == 'b' || *at == 'B') && __accepts_binary_prefix()) at++, width--, base = 2, has_prefix = 1;
    has_digits = !has_prefix;
    if (base == 0) base = 8;
  }
  if (base == 0) base = 10;
  uint64_t value = 0, most = sizeof *to > sizeof(long) ? ~0ull : ~0ul;
  for (unsigned digit; width > 0 && *at && (digit = __digit(*at)) < base; at++, width--) {
    large |= value > ~0ull / base;
    value = value * base + digit;
    large |= value < digit;
    has_digits = 1;
  }
  if (!has_digits && !(has_prefix && __accepts_incomplete_item())) return 0;
  value = __saturated(value, negative, large, is_signed ? most / 2 : most, is_signed ? most / 2 + 1 : most);
  if (is_stored) *to = value;
  return at;
}

const char *__match_float(const char *at, size_t width, _Bool is_stored, float *to) {
  float value = __parse_real(at, width, &at, 1, 1);
  if (at && is_stored) *to = value;
  return at;
}

const char *__match_double(const char *at, size_t width, _Bool is_stored, double *to) {
  double value = __parse_real(at, width, &at, 0, 1);
  if (at && is_stored) *to = value;
  return at;
}

// At the end of the input it matches fewer characters than `width`, which the caller may take for a failure.
const char *__match_characters(const char *at, size_t width, _Bool is_stored, char *to) {
  for (size_t i = 0; i < width && *at; i++, at++)
    if (is_stored) to[i] = *at;
  return at;
}

const char *__match_word(const char *at, size_t width, _Bool is_stored, char *to) {
  size_t i = 0;
  for (; i < width && at[i] && at[i] != ' ' && (at[i] < '\t' || at[i] > '\r'); i++)
    if (is_stored) to[i] = at[i];
  if (is_stored) to[i] = 0;
  return at + i;
}

// The set has a bit for each character, in four words.
const char *__match_set(const char *at, size_t width, _Bool is_stored, char *to, uint64_t a, uint64_t b, uint64_t c, uint64_t d) {
  size_t i = 0;
  for (; i < width && at[i]; i++) {
    unsigned char next = at[i];
    if (!((next < 64 ? a : next < 128 ? b : next < 192 ? c : d) >> next % 64 & 1)) break;
    if (is_stored) to[i] = next;
  }
  if (i == 0) return 0;
  if (is_stored) to[i] = 0;
  return at + i;
}

// Writes the digits of a number, after a minus sign if it is `negative`. The functions below, which avr-libc's `itoa`
// and its relatives call, use it.
char *__write_digits(uint32_t magnitude, _Bool negative, char *text, unsigned char radix) {
  unsigned char length = 1;
  if (radix == 10) {
    // Without a loop, a range of the number gives one of the length.
    length += (magnitude >= 10) + (magnitude >= 100) + (magnitude >= 1000) + (magnitude >= 10000) + (magnitude >= 100000) +
              (magnitude >= 1000000) + (magnitude >= 10000000) + (magnitude >= 100000000) + (magnitude >= 1000000000);
  } else {
    for (uint32_t rest = magnitude; rest >= radix && length < 32; rest /= radix) length++;
  }
  char *first = text;
  if (negative) *first++ = '-';
  first[length] = 0;
  for (; length > 0; magnitude /= radix) {
    unsigned char digit = magnitude % radix;
    first[--length] = digit < 10 ? '0' + digit : 'a' + digit - 10;
  }
  return text;
}

char *__itoa_ncheck(int value, char *text, unsigned char radix) {
  _Bool negative = value < 0 && radix == 10;
  return __write_digits(negative ? -(unsigned)value : (unsigned)value, negative, text, radix);
}

char *__utoa_ncheck(unsigned value, char *text, unsigned char radix) { return __write_digits(value, 0, text, radix); }

char *__itoa(int value, char *text, int radix) {
  *text = 0;
  return radix < 2 || radix > 36 ? text : __itoa_ncheck(value, text, radix);
}

char *__utoa(unsigned value, char *text, int radix) {
  *text = 0;
  return radix < 2 || radix > 36 ? text : __utoa_ncheck(value, text, radix);
}
