// SPDX-License-Identifier: Apache-2.0
// Models of <strings.h>.

int bcmp(const void *left, const void *right, size_t count) {
  return memcmp(left, right, count);
}

void bzero(void *dst, size_t count) {
  memset(dst, 0, count);
}

void bcopy(const void *src, void *dst, size_t count) {
  memmove(dst, src, count);
}

char *index(const char *text, int wanted) {
  return strchr(text, wanted);
}

char *rindex(const char *text, int wanted) {
  return strrchr(text, wanted);
}

int strcasecmp(const char *left, const char *right) {
  size_t i = 0;
  while (left[i] && right[i] && tolower((unsigned char)left[i]) == tolower((unsigned char)right[i])) i++;
  int a = tolower((unsigned char)left[i]);
  int b = tolower((unsigned char)right[i]);
  return a - b;
}

int strncasecmp(const char *left, const char *right, size_t count) {
  for (size_t i = 0; i < count; i++) {
    int a = tolower((unsigned char)left[i]);
    int b = tolower((unsigned char)right[i]);
    if (a != b) return a - b;
    if (!left[i] || !right[i]) break;
  }
  return 0;
}

int ffs(int x) { return __builtin_ffsll(x); }

int ffsl(long x) { return __builtin_ffsll(x); }

int ffsll(long long x) { return __builtin_ffsll(x); }
