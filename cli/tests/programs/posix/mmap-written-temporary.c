// expect: UNKNOWN
// run: --32 --steplimit 300M
// output: unknown [assertion]
#include <assert.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>
int main(void) {
  char name[] = "mapXXXXXX";
  int file = mkstemp(name);
  if (file < 0 || write(file, "a", 1) != 1) return 0;
  char *bytes = mmap(NULL, 1, PROT_READ, MAP_SHARED, file, 0);
  if (bytes == MAP_FAILED) return 0;
  char before = bytes[0], other = before ^ 1;
  if (pwrite(file, &other, 1, 0) != 1) return 0;
  assert(bytes[0] == before);
}
