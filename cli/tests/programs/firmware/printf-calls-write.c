// expect: FALSE
// run: --target arm-none-eabi
// output: assert(used < sizeof pending)
#include <assert.h>
#include <stdio.h>

static char pending[8];
static unsigned used;

int _write(int file, char *bytes, int count) {
  for (int i = 0; i < count; i++) {
    assert(used < sizeof pending);
    pending[used++] = bytes[i];
  }
  return count;
}

int main(void) {
  printf("ready to go\n");
  return pending[used & 7];
}
