// SPDX-License-Identifier: Apache-2.0
// Models of <unistd.h>.

void swab(const void *src, void *dst, ssize_t count) {
  const char *from = src;
  char *to = dst;
  for (ssize_t i = 0; i + 1 < count; i += 2) {
    char byte = from[i];
    to[i] = from[i + 1];
    to[i + 1] = byte;
  }
}
