// Another thread may change a value between its test and its use, and free an object between two uses.
int pthread_create(unsigned long *, const void *, void *(*)(void *), void *);
int position, mode, table[4], *block;
static void *work(void *given) {
  position = 9; // RACE
  mode = 3; // RACE
  *(int *)given = 0; // RACE // ALARM
  free(block); // RACE // ALARM
  return 0;
}
int main(void) {
  unsigned long thread;
  int local, *own = malloc(sizeof *own);
  if (!own) return 0;
  *own = 0;
  block = own;
  pthread_create(&thread, 0, work, &local);
  if (position < 4) table[position] = 0; // RACE // ALARM
  int copy = position; // RACE
  if (copy < 4) table[copy] = table[mode]; // RACE
  *own = 1; // RACE // ALARM
  *own = 2; // RACE // ALARM
}
