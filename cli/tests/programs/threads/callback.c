// expect: UNKNOWN
// output: may call 'work'
// output: blocked [out-of-bounds-write] `table[index]`
// output: blocked [out-of-bounds-read] `table[position]`
int table[4];
unsigned position;
static void set(unsigned index) { table[index] = 1; }
static void *work(void *unused) { position = 4, set(4); return 0; }
void spawn(void *(*)(void *));

int main(void) {
  unsigned long thread;
  set(0);
  spawn(work);
  position = 0;
  return table[position];
}
