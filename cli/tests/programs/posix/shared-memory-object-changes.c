// expect: UNKNOWN
// run: --steplimit 200M
// run: --steplimit 200M --checks assertions
// output: [assertion]
#include <assert.h>
#include <fcntl.h>
#include <sys/mman.h>
int main(void) {
  int *turn = mmap(0, sizeof *turn, PROT_READ, MAP_SHARED, shm_open("/turn", O_RDONLY, 0), 0);
  if (turn != MAP_FAILED && *turn == 0)
    assert(*turn == 0);
}
