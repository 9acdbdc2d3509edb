/* SPDX-License-Identifier: Apache-2.0 */
/* Raises signal SIGNAL as call number OCCURRENCE of FUNCTION returns. Link it with the program and
   -Wl,--wrap=FUNCTION, and compile the program with -O0 -fno-builtin. */
#include <signal.h>

/* On x86-64, these types pass on the arguments and the result of any function with scalar ones. */
struct result { long integer; double floating; };
struct words { long first, second; };
struct numbers { double first, second; };
struct stack { long words[16]; };

struct result __real_FUNCTION(struct words, ...);

__attribute__((no_sanitize("address")))
struct result __wrap_FUNCTION(struct words a, struct words b, struct words c, struct numbers d,
                              struct numbers e, struct numbers f, struct numbers g, struct stack rest) {
  static unsigned calls;
  unsigned number = __atomic_add_fetch(&calls, 1, __ATOMIC_RELAXED);
  /* A call that waits for the signal finds it pending. */
  int waits = WAITS;
  if (number == OCCURRENCE && waits) raise(SIGNAL);
  struct result result = __real_FUNCTION(a, b, c, d, e, f, g, rest);
  if (number == OCCURRENCE && !waits) raise(SIGNAL);
  return result;
}
