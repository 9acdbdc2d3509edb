// expect: UNKNOWN
// run: --preset bmc
// output: the same identifier
#include <assert.h>
#include <unistd.h>
int main(void) {
  pid_t parent = getpid();
  if (fork() == 0) assert(getpid() != parent);
}
