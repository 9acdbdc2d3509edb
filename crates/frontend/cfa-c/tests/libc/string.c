// SPDX-License-Identifier: Apache-2.0
#include "observe.h"
#include <string.h>
#include <strings.h>

void swab(const void *, void *, long);

static const char texts[][8] = {"", "a", "abc", "abd", "ABC", ",a,,b", "\xff", "aabcab"};
static const int bytes[] = {0, 'a', 'b', ',', -1, 255, 256 + 'a'};
static char buffer[16];

#if defined NATIVE && !__GLIBC_PREREQ(2, 38)
// Older versions lack these two; POSIX specifies them like this.
size_t strlcpy(char *to, const char *from, size_t size) { return snprintf(to, size, "%s", from); }
size_t strlcat(char *to, const char *from, size_t size) {
  size_t used = strnlen(to, size);
  return used + snprintf(to + used, size - used, "%s", from);
}
#endif
size_t strlcpy(char *, const char *, size_t), strlcat(char *, const char *, size_t);

static void fill(const char *text) { memset(buffer, '#', sizeof buffer), strcpy(buffer, text); }
static void see_copy(char *copy) { copy ? see_bytes(copy, strlen(copy) + 1) : see(-1000); }

#define A texts[i]
#define B texts[j]
#define TEXTS EACH(i, texts)
#define PAIRS TEXTS EACH(j, texts)
#define BYTES TEXTS EACH(j, bytes)
#define SIZES for (int n = 0; n < 5; n++)
#define WRITES(call) fill(A), call, see_bytes(buffer, sizeof buffer)

static void cases(void) {
  CASE TEXTS SEE(strlen, A);
  CASE TEXTS SIZES SEE(strnlen, A, n);
  CASE PAIRS SEE(strcmp, A, B);
  CASE PAIRS SEE(strcoll, A, B);
  CASE PAIRS SEE(strcasecmp, A, B);
  CASE PAIRS SEE(strspn, A, B);
  CASE PAIRS SEE(strcspn, A, B);
  CASE PAIRS SIZES SEE(strncmp, A, B, n);
  CASE PAIRS SIZES SEE(strncasecmp, A, B, n);
  CASE PAIRS SIZES SEE(memcmp, A, B, n);
  CASE PAIRS SIZES SEE(bcmp, A, B, n);
  CASE PAIRS SEE_IN(A, strstr, A, B);
  CASE PAIRS SEE_IN(A, strpbrk, A, B);
  CASE BYTES SEE_IN(A, strchr, A, bytes[j]);
  CASE BYTES SEE_IN(A, strrchr, A, bytes[j]);
  CASE BYTES SEE_IN(A, strchrnul, A, bytes[j]);
  CASE BYTES SEE_IN(A, index, A, bytes[j]);
  CASE BYTES SEE_IN(A, rindex, A, bytes[j]);
  CASE BYTES SIZES SEE_IN(A, memchr, A, bytes[j], n);
  CASE BYTES SIZES SEE_IN(A, memrchr, A, bytes[j], n);
  CASE PAIRS WRITES(SEE_IN(buffer, strcpy, buffer, B));
  CASE PAIRS WRITES(SEE_IN(buffer, stpcpy, buffer, B));
  CASE PAIRS WRITES(SEE_IN(buffer, strcat, buffer, B));
  CASE PAIRS SIZES WRITES(SEE_IN(buffer, strncpy, buffer, B, n));
  CASE PAIRS SIZES WRITES(SEE_IN(buffer, stpncpy, buffer, B, n));
  CASE PAIRS SIZES WRITES(SEE_IN(buffer, strncat, buffer, B, n));
  CASE PAIRS SIZES WRITES(SEE_IN(buffer, memcpy, buffer, B, n));
  CASE PAIRS SIZES WRITES(SEE_IN(buffer, mempcpy, buffer, B, n));
  CASE PAIRS SIZES WRITES(SEE(strlcpy, buffer, B, n));
  CASE PAIRS SIZES WRITES(SEE(strlcat, buffer, B, n));
  CASE TEXTS SEE_IN(A, rawmemchr, A, 256);
  CASE PAIRS SIZES SEE_IN(A, memmem, A, 3, B, n);
  CASE BYTES WRITES(SEE_IN(buffer, memset, buffer, bytes[j], j));
  CASE BYTES WRITES(SEE_IN(buffer, memccpy, buffer, "ab\xff,", bytes[j], 4));
  CASE TEXTS SIZES WRITES(SEE_IN(buffer, memmove, buffer + 2, buffer + n, 4));
  CASE TEXTS SIZES WRITES(CALL(bcopy, buffer + 2, buffer + n, 4));
  CASE TEXTS SIZES WRITES(CALL(bzero, buffer, n));
  CASE TEXTS SIZES WRITES(CALL(swab, "wxyz", buffer, n - 1));
  CASE TEXTS SEE_AS(see_copy, strdup, A);
  CASE SIZES SEE_AS(see_copy, strndup, "abc", n);
  char *rest;
  CASE PAIRS {
    fill(A);
    SIZES SEE_IN(buffer, strtok, n ? 0 : buffer, B);
    fill(A);
    SIZES SEE_IN(buffer, strtok_r, n ? 0 : buffer, B, &rest), see_offset(buffer, rest);
    fill(A);
    SIZES SEE_IN(buffer, __strtok_r, n ? 0 : buffer, B, &rest);
    see_bytes(buffer, 8), fill(A), rest = buffer;
    SIZES SEE_IN(buffer, strsep, &rest, B), see_offset(buffer, rest);
    see_bytes(buffer, 8);
  }
}
