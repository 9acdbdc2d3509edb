// SPDX-License-Identifier: Apache-2.0
// Models of <string.h>. Comparisons return the difference of the first bytes that differ.

void *memset(void *dst, int value, size_t count) {
  __fill(dst, value, count);
  return dst;
}

void *memcpy(void *dst, const void *src, size_t count) {
  __copy(dst, src, count);
  return dst;
}

void *mempcpy(void *dst, const void *src, size_t count) {
  return (char *)memcpy(dst, src, count) + count;
}

void *memccpy(void *dst, const void *src, int last, size_t count) {
  const char *found = memchr(src, last, count);
  size_t copied = found ? (size_t)(found - (const char *)src) + 1 : count;
  memcpy(dst, src, copied);
  return found ? (char *)dst + copied : 0;
}

void *memmove(void *dst, const void *src, size_t count) {
  unsigned char *to = dst;
  const unsigned char *from = src;
  if (to < from) {
    for (size_t i = 0; i < count; i++) to[i] = from[i];
  } else {
    for (size_t i = 0; i < count; i++) to[count - 1 - i] = from[count - 1 - i];
  }
  return dst;
}

int memcmp(const void *left, const void *right, size_t count) {
  const unsigned char *a = left;
  const unsigned char *b = right;
  for (size_t i = 0; i < count; i++) {
    if (a[i] != b[i]) {
      // The bytes of different addresses have any difference, but not 0.
      int difference = a[i] - b[i];
      return difference ? difference : 1;
    }
  }
  return 0;
}

void *memchr(const void *bytes, int wanted, size_t count) {
  const unsigned char *at = bytes;
  for (size_t i = 0; i < count; i++) {
    if (at[i] == (unsigned char)wanted) return (void *)(at + i);
  }
  return 0;
}

void *memrchr(const void *bytes, int wanted, size_t count) {
  const unsigned char *at = bytes;
  for (size_t i = count; i > 0; i--) {
    if (at[i - 1] == (unsigned char)wanted) return (void *)(at + i - 1);
  }
  return 0;
}

void *rawmemchr(const void *bytes, int wanted) {
  const unsigned char *at = bytes;
  while (*at != (unsigned char)wanted) at++;
  return (void *)at;
}

void *memmem(const void *bytes, size_t count, const void *part, size_t length) {
  const char *at = bytes;
  for (size_t i = 0; i + length <= count; i++) {
    if (!memcmp(at + i, part, length)) return (void *)(at + i);
  }
  return 0;
}

size_t strlen(const char *text) {
  size_t length = 0;
  while (text[length]) length++;
  return length;
}

size_t strnlen(const char *text, size_t limit) {
  size_t length = 0;
  while (length < limit && text[length]) length++;
  return length;
}

int strcmp(const char *left, const char *right) {
  size_t i = 0;
  while (left[i] && left[i] == right[i]) i++;
  return (unsigned char)left[i] - (unsigned char)right[i];
}

int strncmp(const char *left, const char *right, size_t count) {
  for (size_t i = 0; i < count; i++) {
    if (left[i] != right[i]) return (unsigned char)left[i] - (unsigned char)right[i];
    if (!left[i]) break;
  }
  return 0;
}

char *strcpy(char *dst, const char *src) {
  size_t i = 0;
  while ((dst[i] = src[i])) i++;
  return dst;
}

char *stpcpy(char *dst, const char *src) {
  while ((*dst = *src)) {
    dst++;
    src++;
  }
  return dst;
}

char *strncpy(char *dst, const char *src, size_t count) {
  size_t i = 0;
  for (; i < count && src[i]; i++) dst[i] = src[i];
  for (; i < count; i++) dst[i] = 0;
  return dst;
}

char *stpncpy(char *dst, const char *src, size_t count) {
  size_t i = 0;
  for (; i < count && src[i]; i++) dst[i] = src[i];
  char *end = dst + i;
  for (; i < count; i++) dst[i] = 0;
  return end;
}

size_t strlcpy(char *dst, const char *src, size_t size) {
  size_t length = strlen(src);
  if (size) {
    size_t count = length < size ? length : size - 1;
    memcpy(dst, src, count);
    dst[count] = 0;
  }
  return length;
}

char *strcat(char *dst, const char *src) {
  strcpy(dst + strlen(dst), src);
  return dst;
}

char *strncat(char *dst, const char *src, size_t count) {
  char *end = dst + strlen(dst);
  size_t i = 0;
  for (; i < count && src[i]; i++) end[i] = src[i];
  end[i] = 0;
  return dst;
}

size_t strlcat(char *dst, const char *src, size_t size) {
  size_t before = strnlen(dst, size);
  if (before == size) return size + strlen(src);
  return before + strlcpy(dst + before, src, size - before);
}

char *strchr(const char *text, int wanted) {
  for (;; text++) {
    if (*text == (char)wanted) return (char *)text;
    if (!*text) return 0;
  }
}

char *strchrnul(const char *text, int wanted) {
  while (*text && *text != (char)wanted) text++;
  return (char *)text;
}

char *strrchr(const char *text, int wanted) {
  char *found = 0;
  for (;; text++) {
    if (*text == (char)wanted) found = (char *)text;
    if (!*text) return found;
  }
}

size_t strspn(const char *text, const char *set) {
  size_t i = 0;
  while (text[i] && strchr(set, text[i])) i++;
  return i;
}

size_t strcspn(const char *text, const char *set) {
  size_t i = 0;
  while (text[i] && !strchr(set, text[i])) i++;
  return i;
}

char *strpbrk(const char *text, const char *set) {
  text += strcspn(text, set);
  return *text ? (char *)text : 0;
}

char *strstr(const char *text, const char *part) {
  size_t length = strlen(part);
  for (;; text++) {
    if (!strncmp(text, part, length)) return (char *)text;
    if (!*text) return 0;
  }
}

char *strdup(const char *text) {
  size_t size = strlen(text) + 1;
  char *copy = malloc(size);
  return copy ? memcpy(copy, text, size) : 0;
}

char *strndup(const char *text, size_t limit) {
  size_t length = strnlen(text, limit);
  char *copy = malloc(length + 1);
  if (!copy) return 0;
  memcpy(copy, text, length);
  copy[length] = 0;
  return copy;
}

char *__strtok_r(char *text, const char *separators, char **rest) {
  if (!text) text = *rest;
  text += strspn(text, separators);
  if (!*text) {
    *rest = text;
    return 0;
  }
  char *end = text + strcspn(text, separators);
  *rest = end;
  if (*end) {
    *end = 0;
    *rest = end + 1;
  }
  return text;
}

// At the end of the string, other libraries may save a null pointer.
char *strtok_r(char *text, const char *separators, char **rest) {
  if (!__is_glibc() && !text && !*rest) return 0;
  char *token = __strtok_r(text, separators, rest);
  if (!__is_glibc() && !**rest && __unmodelled_bool()) *rest = 0;
  return token;
}

char *strtok(char *text, const char *separators) {
  static char *rest;
  return __strtok_r(text, separators, &rest);
}

char *strsep(char **text, const char *separators) {
  char *start = *text;
  if (!start) return 0;
  char *end = start + strcspn(start, separators);
  if (*end) {
    *end = 0;
    *text = end + 1;
  } else {
    *text = 0;
  }
  return start;
}

// Another locale than "C" may read both strings to their ends, and order different ones in any way.
int strcoll(const char *left, const char *right) {
  int order = strcmp(left, right);
  if (!__locale_effect(order != 0)) return order;
  strlen(left);
  strlen(right);
  __clobber_errno();
  return __locale_effect(1);
}

// The latest message for an unknown number, or null.
char **__unknown_message(void) {
  static _Thread_local char *message;
  return &message;
}

// glibc frees that message when it makes the next.
void __invalidate_strerror(void) {
  if (!*__unknown_message() || !__is_unusual()) return;
  __over_approximate("whether the message for an unknown error outlasts the next");
  __end_storage(*__unknown_message());
}

// glibc's longest message has 49 characters. A translation may be longer.
static char *__new_message(_Bool is_known) {
  size_t length = __VERIFIER_nondet_uchar();
  if (__locale_effect(length == 255)) length = (uint16_t)__locale_effect(1);
  else if (length == 0 || length > 49) length = 49;
  char *message = is_known ? __new_read_only_storage(length + 1, 1) : __new_storage(length + 1, 1);
  for (size_t i = 0; i < length; i++) {
    char c = __VERIFIER_nondet_char();
    __fill_read_only(message + i, c ? c : 'x', sizeof c);
  }
  __fill_read_only(message + length, 0, sizeof *message);
  return message;
}

// A translation may replace an earlier message.
char *strerror(int number) {
  static char *messages[134];
  if (number < 0 || number >= 134 || number == 41 || number == 58) {
    __invalidate_strerror();
    return *__unknown_message() = __new_message(0);
  }
  if (messages[number] && !__locale_effect(1)) return messages[number];
  char *message = __new_message(1);
  if (!messages[number] || __locale_effect(1)) messages[number] = message;
  return message;
}
