// expect: FALSE
// run: --function written
// run: --function past_the_end
// run: --function unterminated
// run: --function allocated
// run: --function computed_length
// run: --function matrix
// run: --function result
// run: --function lowered_count
// run: --function negative_count
// run: --function size_in_bytes
// output: error[out-of-bounds-
__attribute__((access(write_only, 1, 2))) void fill(int *, unsigned);
__attribute__((access(read_only, 1))) void show(int *);
__attribute__((null_terminated_string_arg(1))) void greet(const char *);
__attribute__((malloc, alloc_size(1, 2))) int *allocate(int, int);
static void clear(int n, int cells[static n + 1]) {}
void sum(int rows, int columns, int cells[static rows][columns]);
int cells[4];
static __attribute__((alloc_size(1))) void *pool(int size) { size = 0; return cells; }
struct view { int count; int *items __attribute__((counted_by(count))); };
struct blob { int size; struct { int *items __attribute__((sized_by(size))); }; };

void written(void) { fill(cells, 5); }
void past_the_end(void) { show(cells + 4); }
void unterminated(void) { char name[2] = "ab"; greet(name); }
void allocated(void) { int *p = allocate(2, sizeof *p); if (p) p[2] = 0; }
void computed_length(void) { clear(4, cells); }
void matrix(void) { int square[2][2]; sum(3, 2, square); }
void result(void) { pool(17); }
int lowered_count(void) { struct view view = {2, cells}; return view.items[--view.count]; }
int negative_count(void) { struct view view = {-1, cells}; return view.items[0]; }
int size_in_bytes(void) { struct blob blob = {7, {cells}}; return blob.items[1]; }
