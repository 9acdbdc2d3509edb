// expect: UNKNOWN
// run: --preset absint --verbose
// output: unknown [assertion]
// no-output: proved [assertion]
// No assignment follows the printing, so the points-to analysis alone would know the value.
#define _GNU_SOURCE
#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/uio.h>
#include <unistd.h>
int main(void) {
  char text[32];
  long target = 0, one = 1;
  sprintf(text, "%lu", (unsigned long)&target);
  struct iovec from = {&one, sizeof one}, to = {(void *)strtoul(text, NULL, 10), sizeof one};
  process_vm_writev(getpid(), &from, 1, &to, 1, 0);
  assert(target == 0);
}
