// expect: FALSE
// run: 
// run: --undefined-functions skip
// output: error[out-of-bounds-write]
// output: error[out-of-bounds-read]
// output: error[data-race]
int table[4];
unsigned position;
static void set(unsigned index) { table[index] = 1; }
static void *work(void *unused) { position = 4, set(4); return 0; }
int pthread_create(unsigned long *, void *, void *(*)(void *), void *);

int main(void) {
  unsigned long thread;
  set(0);
  pthread_create(&thread, 0, work, 0);
  position = 0;
  return table[position];
}
