// The address of a thread-local object is a wild pointer for other threads. All else is still proved.
int pthread_create(unsigned long *, const void *, void *(*)(void *), void *);
_Thread_local int own;
int table[2];
static void *work(void *given) {
  *(int *)given = 0; // RACE // ALARM
  return 0;
}
int main(void) {
  unsigned long thread;
  table[nondet_int() & 1] = 1;
  pthread_create(&thread, 0, work, &own);
}
