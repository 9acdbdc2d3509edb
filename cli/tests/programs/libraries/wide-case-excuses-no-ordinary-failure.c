// expect: FALSE
// run: --steplimit 1G
// output: 2 violations
// no-output: Question
#include <string.h>
static int table[16];
static char line[16];
int at(int index) { return index > 16 ? 0 : table[index]; }
void put(const char *data, size_t size, int *error) {
  if (error) *error = 0;
  memcpy(line, data, size);
}
