// SPDX-License-Identifier: Apache-2.0
// The compiled program runs with the input "s". A comment names the runs that reach its line.
#include <stdio.h>
#include <stdlib.h>
#include <sys/ptrace.h>

static int total;

int never_called(int number) {
  return number + 1;
}

static void
add(int amount)
{
  total += amount; // reached by: the verifier
}

static void after_tracing(void) {
  static int calls = 1;
  total = calls++; // reached by: the test
}

static void after_exit(void) {
  total = 0; // reached by: neither
}

static void leave(void) { exit(3); }

int main(void) {
  int command = getchar(); // reached by: both
  if (command == 'a') add(2);
  if (command == 's') {
    ptrace(PTRACE_CONT, 0, 0, 0); // The runs of the verifier stop here.
    after_tracing(); // reached by: the test
  }
  if (command == 'q') {
    leave();
    after_exit(); // reached by: neither
  }
  return 0;
}
