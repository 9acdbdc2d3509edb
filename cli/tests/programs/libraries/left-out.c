// expect: UNKNOWN
// output: no check fails, but the guessed driver misses
// output: left out row_log: it takes variable arguments
// output: left out row_at: it uses 'i' as an offset without testing it
// output: left out row_seek: it stores 'position' without testing it
// output: left out row_copy_to: nothing tells the size of 'out'
// output: left out row_notify: it needs the member 'listener', which no function sets
// output: the driver calls only 2 of 7 public functions
#include <string.h>
struct row { int position; char cells[4]; void (*listener)(void); };
void row_init(struct row *row) { row->position = 0; }
void row_set(struct row *row, char c) { row->cells[row->position] = c; }
void row_log(struct row *row, ...) {}
char row_at(struct row *row, int i) { return row->cells[i]; }
void row_seek(struct row *row, int position) { row->position = position; }
void row_copy_to(struct row *row, char *out) { memcpy(out, row->cells, row->position); }
void row_notify(struct row *row) { row->listener(); }
