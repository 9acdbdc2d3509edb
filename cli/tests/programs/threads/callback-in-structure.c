// expect: UNKNOWN
// run: --list-open
// output: blocked [out-of-bounds-write] `table[position]`
// output: blocked [out-of-bounds-read] `table[index]`
int table[4];
unsigned position;
static void work(void) { table[position] = 1; }
static int get(unsigned index) { return table[index]; }
struct operations { void (*run)(void); };
void install(struct operations *);
void keep(void *);

int main(void) {
  struct operations operations = { work };
  install(&operations);
  keep((void *)get);
}
