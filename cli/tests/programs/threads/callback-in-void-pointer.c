// expect: UNKNOWN
// run: --list-open
// output: blocked [out-of-bounds-write] `table[position]`
int table[4];
unsigned position;
static void work(void) { table[position] = 1; }
void keep(void *);

int main(void) {
  void *stored = (void *)work;
  keep(stored);
}
