// expect: UNKNOWN
// run: --no-test-cases
// output: a shared mapping
#include <assert.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>
int main(void) {
  int *flag = mmap(NULL, 4, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
  if (flag == MAP_FAILED) return 1;
  if (fork() == 0) return *flag = 1;
  wait(NULL);
  assert(*flag == 0);
}
