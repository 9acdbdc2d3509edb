// expect: FALSE
// run: --confirm
// output: again and again
// output: Confirmed:
#include <stdint.h>
#include <stdlib.h>
static struct table { unsigned used; char *keys; } *table;
int LLVMFuzzerInitialize(int *argc, char ***argv) {
  if (!(table = calloc(1, sizeof *table)) || !(table->keys = malloc(20))) exit(1);
  return 0;
}
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
  if (size && data[0] == '+') table->keys[table->used++] = 1;
  return 0;
}
