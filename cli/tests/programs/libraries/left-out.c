// expect: UNKNOWN
// output: not called row_log: it takes variable arguments
// output: Question: does `row_at` require `0 <= i && i <= 3`?
// output: Question: does `row_seek` require `0 <= position && position <= 3`?
// output: 'listener' of each 'struct row' points to a function
// output: the driver calls only 6 of 7 public functions
#include <string.h>
struct row { int position; char cells[4]; void (*listener)(void); };
void row_init(struct row *row) { row->position = 0; }
void row_set(struct row *row, char c) { row->cells[row->position] = c; }
void row_log(struct row *row, ...) {}
char row_at(struct row *row, int i) { return row->cells[i]; }
void row_seek(struct row *row, int position) { row->position = position; }
void row_copy_to(struct row *row, char *out) { memcpy(out, row->cells, row->position); }
void row_notify(struct row *row) { row->listener(); }
