// Data is free of races if one thread alone reaches it, or if nobody writes it once threads run.
int pthread_create(unsigned long *, const void *, void *(*)(void *), void *);
int pthread_mutex_lock(void *), pthread_mutex_unlock(void *);
static int level, counter;
static long mutex[5];
static void fill(char *block) { for (int i = 0; i < 16; i++) block[i] = level; }
static void *work(void *lock) {
  char *block = malloc(16);
  if (block) fill(block);
  counter = 1; // RACE
  if (lock) pthread_mutex_lock(lock), pthread_mutex_unlock(lock); // ALARM
  return 0;
}
int main(void) {
  unsigned long thread;
  level = nondet_int() & 7;
  if (pthread_create(&thread, 0, work, mutex)) return 1;
  work(0);
  mutex[0] = 0; // RACE
}
