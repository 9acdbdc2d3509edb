// expect: UNKNOWN
// run: --preset bmc-sat --function global_length
// run: --preset bmc-sat --function negative_size
// run: --preset bmc-sat --function named_position
// output: cannot be checked
int length = 9, cells[2];
void clear(int cells[static length]);
__attribute__((access(write_only, 1, 2))) void fill(int *, int);
enum { FIRST = 1 };
__attribute__((nonnull(FIRST))) void show(int *);

void global_length(void) { clear(cells); }
void negative_size(void) { fill(cells, -1); }
void named_position(void) { show(0); }
