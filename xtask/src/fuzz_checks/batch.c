// SPDX-License-Identifier: Apache-2.0
// Runs each scenario of `pointers.txt` in a process of its own, on the inputs that trigger defects.
#include <stdio.h>
#include <sys/wait.h>
#include <unistd.h>

void reach_error(void) {
  fputs("error: reach_error\n", stderr);
  _exit(1);
}

int main(void) {
  void (*scenarios[])(int, word) = {SCENARIOS 0};
  // The inverses of 3 and 5, and the powers of two, make products wrap around to small numbers.
  const word half = -1ul / 2, third = -1ul / 3 * 2 + 1, fifth = -1ul / 5 * 4 + 1;
  const word values[] = {0, 1, 2, 3, 4, 5, 6, 7, 8, 255, 256, 1 << 16, 1 << 29, 0x7fffffff, -1, half,
                         half + 1, half + 2, half / 2 + 2, third, 2 * third, fifth, 2 * fifth};
  for (int at = 0; scenarios[at]; at++) {
    if (fork() == 0) {
      alarm(60);
      for (size_t i = 0; i < 4 * sizeof values / sizeof *values; i++) scenarios[at](i % 4, values[i / 4]);
      _exit(0);
    }
    int status;
    if (wait(&status) < 0 || status != 0) fprintf(stderr, "error: wait status %d\n", status);
    fputs("END OF SCENARIO\n", stderr);
  }
}
