// expect: TRUE
// run: --64
#include <string.h>
void reach_error(void);
struct entry { char tag; int count; int *value; unsigned long size; };
int main(void) {
  int a = 3;
  struct entry first, table[2];
  unsigned char bytes[sizeof first];
  memset(&first, 0, sizeof first);
  first.value = &a;
  first.size = 64;
  memcpy(bytes, &first, sizeof first);
  for (int i = 0; i < 2; i++) memcpy(&table[i], bytes, sizeof first);
  memmove(table, table + 1, sizeof first);
  if (table[0].tag || table[0].count || table[0].size >> 3 != 8 || *table[0].value != 3) reach_error();
}
