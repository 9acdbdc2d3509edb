// expect: TRUE
// output: protocol: first table_init
// output: protocol: any sequence of table_set
// output: protocol: last table_cleanup
#include <stdlib.h>
static int *table;
int table_init(void) { table = calloc(4, sizeof *table); return table ? 0 : -1; }
void table_set(unsigned key, int value) { table[key % 4] = value; }
void table_cleanup(void) { free(table); }
