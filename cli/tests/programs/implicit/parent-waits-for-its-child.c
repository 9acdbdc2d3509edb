// expect: TRUE
// output: Assumed: another process ends each wait for a pipe
#include <unistd.h>

int main(void) {
  int ends[2];
  char byte = 0;
  if (pipe(ends)) return 1;
  if (fork() == 0) return write(ends[1], &byte, 1) < 0;
  close(ends[1]);
  return read(ends[0], &byte, 1) < 0;
}
