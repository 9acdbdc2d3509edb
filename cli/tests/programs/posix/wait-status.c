// expect: UNKNOWN
// run: --preset bmc
// output: waiting
// The status follows from the child's execution, so it is no input.
#include <assert.h>
#include <sys/wait.h>
#include <unistd.h>
int main(void) {
  int status;
  if (fork() == 0) _exit(0);
  if (wait(&status) > 0 && WIFEXITED(status)) assert(WEXITSTATUS(status) == 0);
}
