// SPDX-License-Identifier: Apache-2.0
// The driver of the differential tests; see ../it/glibc.rs. A test file defines `cases`, in which
// each line that begins with CASE starts a case. `see` adds a value to the trace.
#define _GNU_SOURCE
#include <errno.h>
#include <limits.h>

static int selected;
static void cases(void);

#ifdef NATIVE
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
static void see(long value) {
  int saved = errno;
  dprintf(2, "\nseen %ld\n", value);
  errno = saved;
}
static int feed(const char *input) {
  int ends[2];
  pipe(ends), write(ends[1], input, strlen(input)), close(ends[1]), dup2(ends[0], 0);
  return 1;
}
int main(int argc, char **argv) { selected = atoi(argv[1]), cases(), see(0); }
#else
long __VERIFIER_nondet_observed(void);
int __VERIFIER_nondet_case(void);
static void see(long value) {
  if (value != __VERIFIER_nondet_observed()) reach_error();
}
#define feed(input) 1
int main(void) { selected = __VERIFIER_nondet_case(), cases(), see(0); }
#endif

#ifdef INDIRECT
#define CALL(f, ...) (0, f)(__VA_ARGS__)
#else
#define CALL(f, ...) (f)(__VA_ARGS__)
#endif

#define CASE if (selected == __LINE__)
#define CASE_READING(input) if (selected == __LINE__ && feed(input))
#define EACH(i, array) for (int i = 0; i < sizeof array / sizeof *array; i++)

// Observes the result of a call by the function `how`, and errno.
#define SEE_AS(how, ...) (errno = 0, how(CALL(__VA_ARGS__)), see_errno())
#define SEE(...) SEE_AS(see, __VA_ARGS__)
// Observes a pointer result as an offset from `base`.
#define SEE_IN(base, ...) (errno = 0, see_offset(base, CALL(__VA_ARGS__)), see_errno())

static void see_offset(const char *base, const char *at) {
  int offset = 0;
  while (at && base + offset != at) offset++;
  see(at ? offset : -1);
}
static void see_errno(void) { see((0xe44L << 32) + errno); }
static void see_truth(_Bool value) { see(value); }
static void see_bytes(const void *bytes, int count) {
  for (int i = 0; i < count; i++) see(((char *)bytes)[i]);
}
// The sign and the payload of a NaN are unspecified.
static void see_double(double x) {
  union { double number; long bits; } value = {x};
  see(x == x ? value.bits : -1);
}
static void see_float(float x) {
  union { float number; int bits; } value = {x};
  see(x == x ? value.bits : -1);
}
