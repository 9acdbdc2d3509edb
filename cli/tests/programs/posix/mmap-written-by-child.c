// expect: UNKNOWN
// run: --preset absint --verbose
// output: unknown [assertion]
// no-output: proved [assertion]
#include <assert.h>
#include <fcntl.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>
int main(void) {
  int file = open("counter", O_RDWR);
  int *seen = mmap(0, 4, PROT_READ, MAP_PRIVATE, file, 0);
  if (seen == MAP_FAILED) return 1;
  int before = *seen;
  if (fork() == 0) {
    int *counter = mmap(0, 4, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
    if (counter != MAP_FAILED) *counter = ~before;
    _exit(0);
  }
  wait(0);
  assert(*seen == before);
}
