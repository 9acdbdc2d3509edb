// SPDX-License-Identifier: Apache-2.0
// Runs main once for each vector in INPUTS ("1 2;3 4;"), up to the first failure.
// A vector repeats when it is exhausted.
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

static char *vector, *next;

long __VERIFIER_nondet_long(void) { return strtol(next && *next ? next : vector, &next, 10); }

int __VERIFIER_nondet_int(void) { return __VERIFIER_nondet_long(); }

void reach_error(void) {
  fprintf(stderr, "ERROR: reach_error\n#0 %p\n", (char *)__builtin_return_address(0) - 1);
  _exit(1);
}

void PROBE(long a, long b, long c) {
  fprintf(stderr, "PROBE %lu %lu %lu\n", a, b, c);
  _exit(1);
}

int __real_main(void);

int __wrap_main(void) {
  for (vector = strtok(getenv("INPUTS"), ";"); vector; vector = strtok(NULL, ";")) {
    if (fork() == 0) {
      alarm(60);
      return __real_main();
    }
    int status;
    if (wait(&status) < 0 || status != 0) {
      fprintf(stderr, "inputs: %s\n", vector);
      _exit(1);
    }
  }
  _exit(0);
}
