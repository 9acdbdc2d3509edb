// expect: UNKNOWN
// run: --steplimit 2G
// output: does `of_array` restrict what `derive` may
// output: does `of_heap` restrict what `swap` may
// output: does `of_structure` restrict what `query` may
// output: does `of_member` restrict what `transfer` may
// output: changes only 16 bytes at argument_1
// output: cpa_requires(derive == of_array_derive);
#include <stdlib.h>
struct info { unsigned kind; };
struct message { unsigned char *bytes; size_t size; };
static int table[4];
int of_array(void (*derive)(unsigned char *)) { unsigned char key[16] = {0}; derive(key); return table[key[9]]; }
int of_heap(void (*swap)(unsigned sector, unsigned char *)) {
  unsigned char *block = calloc(1, 16);
  if (!block) return 0;
  swap(1, block);
  int result = table[block[9]];
  free(block);
  return result;
}
int of_structure(void (*query)(struct info *)) { struct info info = {0}; query(&info); return table[info.kind]; }
int of_member(int (*transfer)(struct message *)) {
  unsigned char bytes[2] = {0};
  struct message message = {bytes, 2};
  transfer(&message);
  return table[bytes[1]];
}
