// SPDX-License-Identifier: Apache-2.0
// Models of <unistd.h>.

ssize_t read(int file, void *buffer, size_t count) {
  __clobber_errno();
  size_t done = __VERIFIER_nondet_size_t();
  if (file < 0 || done > count) return -1;
  for (size_t i = 0; i < done; i++) ((char *)buffer)[i] = __VERIFIER_nondet_char();
  return done;
}

ssize_t write(int file, const void *buffer, size_t count) {
  __clobber_errno();
  if (file < 0) return -1;
  if (!__choose_output_failure()) return count;
  size_t done = __choose_partial_output();
  return done > 0 && done < count ? done : -1;
}

void swab(const void *src, void *dst, ssize_t count) {
  const char *from = src;
  char *to = dst;
  for (ssize_t i = 0; i + 1 < count; i += 2) {
    char byte = from[i];
    to[i] = from[i + 1];
    to[i + 1] = byte;
  }
}
