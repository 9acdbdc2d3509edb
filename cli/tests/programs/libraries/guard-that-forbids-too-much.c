// expect: FALSE
// no-output: as learnt from runs
// `!tape_count(t)` would prevent the overflow, but it also forbids three calls that work.
struct tape { void (*step)(struct tape *); int count; char cells[4]; };
static void write_cell(struct tape *t) { t->cells[t->count++] = 1; }
void tape_init(struct tape *t) { t->step = write_cell; t->count = 0; }
int tape_count(struct tape *t) { return t->count; }
void tape_advance(struct tape *t) { t->step(t); }
