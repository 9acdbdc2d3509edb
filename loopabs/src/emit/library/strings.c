// SPDX-License-Identifier: Apache-2.0
// Summaries of <string.h>. Each guesses where its loop stops, and tests the guess at a few places
// only. The right guess passes all tests, and makes the invalid access if the loop does.
// None calls memcpy: with a size that is no constant, CBMC 6.6 loses its writes to an array of int.

typedef __typeof__(sizeof 0) la_size_t;

extern la_size_t __CPROVER_OBJECT_SIZE(const void *);

extern la_size_t __CPROVER_POINTER_OFFSET(const void *);

extern _Bool __CPROVER_same_object(const void *, const void *);

extern void __CPROVER_havoc_object(void *);

extern unsigned long long __VERIFIER_nondet_ulonglong(void);

extern void abort(void);

extern void *malloc(la_size_t);

static void la_require(_Bool holds) { if (!holds) abort(); }

static la_size_t la_up_to(la_size_t most) {
  la_size_t any = (la_size_t)__VERIFIER_nondet_ulonglong();
  la_require(any <= most);
  return any;
}

/* The offsets of the latest terminators. They are only hints at bytes that are worth testing. */
static la_size_t la_ends[3];

static la_size_t la_ends_at(const char *text, la_size_t length) {
  la_ends[2] = la_ends[1];
  la_ends[1] = la_ends[0];
  la_ends[0] = __CPROVER_POINTER_OFFSET(text) + length;
  return length;
}

static void la_mark(const volatile void *terminator) { la_ends_at((const char *)terminator, 0); }

/* The offset of the latest terminator that lies at or after text, or else that of the last byte. */
static la_size_t la_terminator(const void *text) {
  if (!text) return 0;
  const char *at = text;
  la_size_t start = __CPROVER_POINTER_OFFSET(at), left = __CPROVER_OBJECT_SIZE(at) - start;
  if (la_ends[0] - start < left && !at[la_ends[0] - start]) return la_ends[0];
  if (la_ends[1] - start < left && !at[la_ends[1] - start]) return la_ends[1];
  if (la_ends[2] - start < left && !at[la_ends[2] - start]) return la_ends[2];
  return start + left - 1;
}

static _Bool la_passes(const char *text, la_size_t count, la_size_t index, char stop) {
  return index >= count || text[index] != stop;
}

/* The number of bytes before the first one that is stop, but at most limit. */
static la_size_t la_scan(const char *text, char stop, la_size_t limit) {
  if (text && !limit) return 0;
  if (*text == stop) return 0;
  la_size_t start = __CPROVER_POINTER_OFFSET(text), left = __CPROVER_OBJECT_SIZE(text) - start;
  la_size_t count = la_up_to(left < limit ? left : limit);
  la_require(count > 0 && text[count - 1] != stop);
  la_require(la_passes(text, count, la_ends[0] - start, stop));
  la_require(la_passes(text, count, la_ends[1] - start, stop));
  la_require(la_passes(text, count, la_ends[2] - start, stop));
  la_require(count == limit || text[count] == stop);
  return count;
}

static la_size_t la_length(const char *text) { return la_scan(text, 0, -1); }

/* The number of bytes that a comparison of two strings may read, with the first terminator. */
static la_size_t la_compared(const char *left, const char *right, la_size_t limit) {
  la_size_t one = la_scan(left, 0, limit), other = la_scan(right, 0, limit);
  la_size_t shorter = one < other ? one : other;
  return shorter < limit ? shorter + 1 : limit;
}

/* A result of a comparison whose first different bytes are these. */
static int la_order(int left, int right) {
  la_require(left != right);
  int amount = 1 + (int)la_up_to(0x7ffffffe);
  return left < right ? -amount : amount;
}

static int la_compare(const void *left, const void *right, la_size_t count) {
  const unsigned char *a = left, *b = right;
  la_size_t equal = la_up_to(count);
  la_require(!equal || (a[0] == b[0] && a[equal - 1] == b[equal - 1]));
  return equal == count ? 0 : la_order(a[equal], b[equal]);
}

static int la_compare_letters(const void *left, const void *right, la_size_t count) {
  const unsigned char *a = left, *b = right;
  la_size_t equal = la_up_to(count);
  la_require(!equal || la_lower(a[0]) == la_lower(b[0]));
  la_require(!equal || la_lower(a[equal - 1]) == la_lower(b[equal - 1]));
  return equal == count ? 0 : la_order(la_lower(a[equal]), la_lower(b[equal]));
}

/* Gives any values to count bytes, and to the rest of their object except its last byte. Fails if
   they do not exist, or overlap the bytes that are read. */
static void la_overwrite(char *to, la_size_t count, const char *from, la_size_t read) {
  char first = *to;
  la_size_t start = __CPROVER_POINTER_OFFSET(to), left = __CPROVER_OBJECT_SIZE(to) - start;
  la_size_t ahead = __CPROVER_POINTER_OFFSET(from) - start;
  _Bool overlaps = __CPROVER_same_object(to, from) && (ahead < count || -ahead < read);
  if (overlaps || count > left) to[left] = first;
  char last = to[left - 1];
  __CPROVER_havoc_object(to);
  if (count < left) to[left - 1] = last;
}

/* Appends a string, or its first characters, to those that are there. Returns the new end. */
static char *la_append(char *to, la_size_t before, const char *from, la_size_t limit) {
  la_size_t length = la_scan(from, 0, limit);
  la_overwrite(to, before + length + 1, from, length + (length < limit));
  to[before + length] = 0;
  return to + la_ends_at(to, before + length);
}

static char *la_duplicate(la_size_t length) {
  char *copy = malloc(length + 1);
  if (!copy) return 0;
  __CPROVER_havoc_object(copy);
  copy[la_ends_at(copy, length)] = 0;
  return copy;
}

/* Some place in a string that has the character. May be null unless it is the first one or 0. */
static char *la_find(const char *text, char wanted) {
  la_size_t length = la_length(text), index = la_up_to(length);
  if (text[index] == wanted) return (char *)text + index;
  la_require(wanted && text[0] != wanted);
  return 0;
}

/* Any length of a prefix of a string. The other string is only read. */
static la_size_t la_prefix(const char *text, const char *other) {
  la_length(other);
  la_size_t length = la_up_to(la_length(text));
  la_require(!length || text[length - 1]);
  return length;
}

static la_size_t strlen(const char *text) { return la_ends_at(text, la_length(text)); }

static la_size_t strnlen(const char *text, la_size_t limit) {
  return la_ends_at(text, la_scan(text, 0, limit));
}

static void *memchr(const void *bytes, int wanted, la_size_t count) {
  la_size_t index = count ? la_scan(bytes, (char)wanted, count) : 0;
  return index < count ? (char *)bytes + index : 0;
}

static int memcmp(const void *left, const void *right, la_size_t count) {
  const char *a = left, *b = right;
  if (!count) return 0;
  /* All bytes must exist, even behind the first difference. */
  la_size_t size = __CPROVER_OBJECT_SIZE(a), last = count <= size ? count - 1 : size;
  int ends_differ = (a[0] != b[0]) | (a[last] != b[last]);
  int order = la_compare(a, b, count);
  la_require(order || !ends_differ);
  return order;
}

static int strcmp(const char *left, const char *right) {
  return la_compare(left, right, la_compared(left, right, -1));
}

static int strncmp(const char *left, const char *right, la_size_t limit) {
  return la_compare(left, right, la_compared(left, right, limit));
}

static int strcasecmp(const char *left, const char *right) {
  return la_compare_letters(left, right, la_compared(left, right, -1));
}

static int strncasecmp(const char *left, const char *right, la_size_t limit) {
  return la_compare_letters(left, right, la_compared(left, right, limit));
}

static char *strchr(const char *text, int wanted) { return la_find(text, (char)wanted); }

static char *strrchr(const char *text, int wanted) { return la_find(text, (char)wanted); }

static la_size_t strspn(const char *text, const char *set) { return la_prefix(text, set); }

static la_size_t strcspn(const char *text, const char *set) { return la_prefix(text, set); }

static char *strpbrk(const char *text, const char *set) {
  text += la_prefix(text, set);
  return *text ? (char *)text : 0;
}

static char *strstr(const char *text, const char *part) {
  la_size_t length = la_length(text), wanted = la_length(part);
  if (!wanted) return (char *)text;
  if (wanted > length || la_up_to(1)) return 0;
  text += la_up_to(length - wanted);
  la_require(text[0] == part[0] && text[wanted - 1] == part[wanted - 1]);
  return (char *)text;
}

static char *stpcpy(char *to, const char *from) { return la_append(to, 0, from, -1); }

static char *strcpy(char *to, const char *from) {
  la_append(to, 0, from, -1);
  return to;
}

static char *strcat(char *to, const char *from) {
  la_append(to, la_length(to), from, -1);
  return to;
}

static char *strncat(char *to, const char *from, la_size_t limit) {
  la_append(to, la_length(to), from, limit);
  return to;
}

static char *strncpy(char *to, const char *from, la_size_t count) {
  la_size_t length = la_scan(from, 0, count);
  if (to && !count) return to;
  la_overwrite(to, count, from, length + (length < count));
  /* The first store is the one that may leave an array within a structure. */
  to[count - 1] = (char)la_up_to(255);
  if (length < count) {
    to[count - 1] = 0;
    to[la_ends_at(to, length)] = 0;
  }
  return to;
}

static char *strdup(const char *text) { return la_duplicate(la_length(text)); }

static char *strndup(const char *text, la_size_t limit) {
  return la_duplicate(la_scan(text, 0, limit));
}
