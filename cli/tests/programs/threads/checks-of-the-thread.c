// expect: TRUE
// run: --verbose
// output: proved [out-of-bounds-write] `table[position]`
int table[4];
unsigned position;
static void *work(void *unused) { table[position] = 1; return 0; }
int pthread_create(unsigned long *, void *, void *(*)(void *), void *);

int main(void) {
  unsigned long thread;
  return pthread_create(&thread, 0, work, 0);
}
