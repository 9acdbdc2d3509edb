// SPDX-License-Identifier: Apache-2.0
// Models of <wchar.h>.

// Over-approximates the output, which glibc does not always terminate if it is truncated.
int swprintf(wchar_t *text, size_t size, const wchar_t *format, ...) {
  __clobber_errno();
  if (size) {
    size_t i = 0;
    for (; i < size - 1 && __unmodelled_int(); i++) text[i] = __unmodelled_int();
    if (i < size - 1 || __unmodelled_bool()) text[i] = 0;
  }
  return __unmodelled_int();
}

// The variant of Windows, which has no size parameter and 16-bit characters.
int swprintf(unsigned short *text, const unsigned short *format, ...) {
  __clobber_errno();
  int i = 0;
  for (; __unmodelled_int(); i++) text[i] = __unmodelled_int();
  text[i] = 0;
  return i;
}

size_t wcslen(const wchar_t *text) {
  size_t length = 0;
  while (text[length]) length++;
  return length;
}

wchar_t *wmemset(wchar_t *dst, wchar_t value, size_t count) {
  for (size_t i = 0; i < count; i++) dst[i] = value;
  return dst;
}

wchar_t *wmemcpy(wchar_t *dst, const wchar_t *src, size_t count) {
  for (size_t i = 0; i < count; i++) dst[i] = src[i];
  return dst;
}

wchar_t *wcscpy(wchar_t *dst, const wchar_t *src) {
  for (size_t i = 0; (dst[i] = src[i]); i++) {}
  return dst;
}

wchar_t *wcsncpy(wchar_t *dst, const wchar_t *src, size_t count) {
  size_t i = 0;
  for (; i < count && src[i]; i++) dst[i] = src[i];
  for (; i < count; i++) dst[i] = 0;
  return dst;
}

wchar_t *wcscat(wchar_t *dst, const wchar_t *src) {
  wcscpy(dst + wcslen(dst), src);
  return dst;
}

wchar_t *wcsncat(wchar_t *dst, const wchar_t *src, size_t count) {
  wchar_t *end = dst + wcslen(dst);
  size_t i = 0;
  for (; i < count && src[i]; i++) end[i] = src[i];
  end[i] = 0;
  return dst;
}

size_t wcsnlen(const wchar_t *text, size_t limit) {
  size_t length = 0;
  while (length < limit && text[length]) length++;
  return length;
}

wchar_t *wmemmove(wchar_t *dst, const wchar_t *src, size_t count) {
  if (dst < src) return wmemcpy(dst, src, count);
  for (size_t i = count; i > 0; i--) dst[i - 1] = src[i - 1];
  return dst;
}

int wmemcmp(const wchar_t *left, const wchar_t *right, size_t count) {
  for (size_t i = 0; i < count; i++)
    if (left[i] != right[i]) return left[i] < right[i] ? -1 : 1;
  return 0;
}

wchar_t *wmemchr(const wchar_t *text, wchar_t wanted, size_t count) {
  for (size_t i = 0; i < count; i++)
    if (text[i] == wanted) return (wchar_t *)text + i;
  return 0;
}

int wcscmp(const wchar_t *left, const wchar_t *right) {
  size_t i = 0;
  while (left[i] && left[i] == right[i]) i++;
  return left[i] < right[i] ? -1 : left[i] > right[i];
}

int wcsncmp(const wchar_t *left, const wchar_t *right, size_t count) {
  for (size_t i = 0; i < count; i++) {
    if (left[i] != right[i]) return left[i] < right[i] ? -1 : 1;
    if (!left[i]) break;
  }
  return 0;
}

wchar_t *wcschr(const wchar_t *text, wchar_t wanted) {
  for (;; text++) {
    if (*text == wanted) return (wchar_t *)text;
    if (!*text) return 0;
  }
}

wchar_t *wcsrchr(const wchar_t *text, wchar_t wanted) {
  wchar_t *found = 0;
  for (;; text++) {
    if (*text == wanted) found = (wchar_t *)text;
    if (!*text) return found;
  }
}

size_t wcsspn(const wchar_t *text, const wchar_t *set) {
  size_t i = 0;
  while (text[i] && wcschr(set, text[i])) i++;
  return i;
}

size_t wcscspn(const wchar_t *text, const wchar_t *set) {
  size_t i = 0;
  while (text[i] && !wcschr(set, text[i])) i++;
  return i;
}

wchar_t *wcspbrk(const wchar_t *text, const wchar_t *set) {
  text += wcscspn(text, set);
  return *text ? (wchar_t *)text : 0;
}

wchar_t *wcsstr(const wchar_t *text, const wchar_t *part) {
  size_t length = wcslen(part);
  for (;; text++) {
    if (!wcsncmp(text, part, length)) return (wchar_t *)text;
    if (!*text) return 0;
  }
}

wchar_t *wcstok(wchar_t *text, const wchar_t *separators, wchar_t **rest) {
  if (!text) text = *rest;
  if (!text) {
    __set_errno(22); // EINVAL
    return 0;
  }
  text += wcsspn(text, separators);
  wchar_t *end = text + wcscspn(text, separators);
  *rest = *end ? end + 1 : 0;
  if (*end) *end = 0;
  return *text ? text : 0;
}

wchar_t *wcsdup(const wchar_t *text) {
  size_t count = wcslen(text) + 1;
  wchar_t *copy = malloc(count * sizeof *copy);
  return copy ? wmemcpy(copy, text, count) : 0;
}

long wcstol(const wchar_t *text, wchar_t **end, int base) {
  unsigned long most = ~0ul >> 1;
  return __number_wchar_t(text, end, base, most, most + 1ull);
}

long long wcstoll(const wchar_t *text, wchar_t **end, int base) {
  return __number_wchar_t(text, end, base, ~0ull >> 1, 1ull << 63);
}

unsigned long wcstoul(const wchar_t *text, wchar_t **end, int base) {
  return __number_wchar_t(text, end, base, ~0ul, ~0ul);
}

unsigned long long wcstoull(const wchar_t *text, wchar_t **end, int base) {
  return __number_wchar_t(text, end, base, ~0ull, ~0ull);
}

// In the locale "C" only the characters of ASCII can be converted, in either direction.
int __illegal_sequence(void) {
  if (!__is_glibc()) __unsupported("conversion of a character outside ASCII without glibc");
  __set_errno(84); // EILSEQ
  return -1;
}

// Over-approximates `mbstowcs` in another locale, after `done` characters of ASCII.
size_t __decode_any(wchar_t *dst, const char *src, size_t count, size_t done) {
  size_t i = done;
  for (; src[i] && (!dst || i < count) && __unmodelled_bool(); i++)
    if (dst) dst[i] = __unmodelled_int();
  // A character may have several bytes, so more than `count` may be read.
  strlen(src);
  if (__unmodelled_bool()) return __illegal_sequence();
  if (dst && i < count) dst[i] = 0;
  return i;
}

// The same for `wcstombs`. A character has at most 16 bytes, which is MB_LEN_MAX.
size_t __encode_any(char *dst, const wchar_t *src, size_t count, size_t done) {
  size_t i = done, most = 16 * wcslen(src);
  for (; i < most && (!dst || i < count) && __unmodelled_bool(); i++)
    if (dst) dst[i] = __unmodelled_char();
  if (__unmodelled_bool()) return __illegal_sequence();
  if (dst && i < count && __unmodelled_bool()) dst[i] = 0;
  return i;
}

size_t mbstowcs(wchar_t *dst, const char *src, size_t count) {
  size_t i = 0;
  for (; !dst || i < count; i++) {
    if (__locale_effect(src[i] & ~127)) return __decode_any(dst, src, count, i);
    if (src[i] & ~127) return __illegal_sequence();
    if (dst) dst[i] = src[i];
    if (!src[i]) break;
  }
  return i;
}

// Whether a character is a tag of Unicode, which glibc skips if it has no encoding.
_Bool __is_tag(wchar_t c) { return c >= 0xe0000 && c <= 0xe007f; }

size_t wcstombs(char *dst, const wchar_t *src, size_t count) {
  size_t i = 0;
  for (; !dst || i < count; i++) {
    if (__is_tag(src[i]) || __locale_effect(src[i] & ~127)) return __encode_any(dst, src, count, i);
    if (src[i] & ~127) return __illegal_sequence();
    if (dst) dst[i] = src[i];
    if (!src[i]) break;
  }
  return i;
}

int mbtowc(wchar_t *dst, const char *src, size_t count) {
  if (!src) return __locale_effect(1);
  if (*src && count == 0) return -1;
  if (__locale_effect(*src & ~127)) {
    size_t most = strnlen(src, count < 16 ? count : 16), length = __unmodelled_uchar();
    // An incomplete character leaves `errno` as it is.
    if (length == 0 || length > most) return -1;
    if (dst) *dst = __unmodelled_int();
    return length;
  }
  if (*src & ~127) return __illegal_sequence();
  if (dst) *dst = *src;
  return *src != 0;
}

int wctomb(char *dst, wchar_t c) {
  if (!dst) return __locale_effect(1);
  if (__locale_effect(c & ~127)) {
    int length = 0;
    for (; length < 16 && __unmodelled_bool(); length++) dst[length] = __unmodelled_char();
    return length;
  }
  if (__is_glibc() && __is_tag(c)) return 0;
  if (c & ~127) return __illegal_sequence();
  *dst = c;
  return 1;
}

uint32_t btowc(int c) {
  if (__locale_effect(c < -1 || c > 127)) return __locale_effect(1);
  return c >= 0 && c < 128 ? c : -1;
}

int wctob(uint32_t c) {
  if (__locale_effect(c > 127)) return (unsigned char)__locale_effect(1);
  return c < 128 ? (int)c : -1;
}

// In another locale than "C", and with `ungetwc` or a stream that has its own encoding, the last
// character of ASCII stands for any character.
uint32_t getwchar(void) {
  __clobber_errno();
  uint32_t c = __VERIFIER_nondet_uchar() & 127;
  if (__locale_effect(c == 127)) c = __locale_effect(1);
  IF_USED(ungetwc ENCODED_STREAM) if (c == 127) c = __unspecified("whether a stream yields a character outside ASCII");
  return __VERIFIER_nondet_bool() ? c : -1;
}

uint32_t getwc(void *stream) { return getwchar(); }

uint32_t fgetwc(void *stream) { return getwchar(); }

// Like `fgets`.
wchar_t *fgetws(wchar_t *line, int size, void *stream) {
  if (size <= 0) return 0;
  __touch(line, size * sizeof *line);
  __clobber_errno();
  int i = 0;
  while (i < size - 1) {
    if (!__VERIFIER_nondet_bool()) {
      if (i == 0 || __VERIFIER_nondet_bool()) return 0;
      break;
    }
    wchar_t c = __VERIFIER_nondet_char() & 127;
    if (__locale_effect(c == 127)) c = __locale_effect(1);
    IF_USED(ungetwc ENCODED_STREAM) if (c == 127) c = __unspecified("whether a stream yields a character outside ASCII");
    line[i++] = c;
    if (c == '\n') break;
  }
  line[i] = 0;
  return line;
}
