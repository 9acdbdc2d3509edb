// expect: UNKNOWN
// run: --preset absint --verbose
// output: unknown [assertion]
// no-output: proved [assertion]
#define _GNU_SOURCE
#include <assert.h>
#include <errno.h>
#include <stdio.h>
int main(int argc, char **argv) {
  FILE *stream = argv[0][0] ? fmemopen(program_invocation_name, 2, "w") : NULL;
  if (!stream) return 0;
  argv[0][0] = 'a';
  fputc('x', stream);
  fflush(stream);
  assert(argv[0][0] == 'a');
}
