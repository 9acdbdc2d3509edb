// expect: UNKNOWN
// run: --steplimit 300M --verbose
// output: variable-is-unmapped.c:12:7: unknown [precondition]
// no-output: variable-is-unmapped.c:13:10: proved
#include <sys/mman.h>

static _Alignas(4096) char page[4096];

int main(int argc, char **argv) {
  char *byte = page + (argc & 7);
  *byte = 1;
  if (munmap(page, sizeof page)) return 1;
  return *byte;
}
