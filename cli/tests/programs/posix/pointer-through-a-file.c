// expect: UNKNOWN
// run: --no-test-cases --steplimit 300M --verbose
// output: [use-after-free] `*block`
// no-output: proved [use-after-free] `*block`
// A callee sends the address, as a member of an allocated object.
#include <stdio.h>
#include <stdlib.h>

struct message { int kind, *data; };

static void save(const void *bytes, size_t size, FILE *file) { fwrite(bytes, size, 1, file); }

int main(void) {
  FILE *file = tmpfile();
  int *block = calloc(1, sizeof *block);
  struct message *sent = calloc(1, sizeof *sent), received;
  if (!file || !block || !sent) return 1;
  sent->data = block;
  save(sent, sizeof *sent, file);
  rewind(file);
  if (fread(&received, sizeof received, 1, file) == 1) free(received.data);
  return *block;
}
