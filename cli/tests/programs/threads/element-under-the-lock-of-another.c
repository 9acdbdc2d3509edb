// expect: UNKNOWN
// run: --steplimit 600M --verbose
// output: unknown [data-race] `other->value`
// The search misses the input, so that a wrong proof would show.
#include <pthread.h>

unsigned nondet_unsigned(void);
static int is_rare(void) { return (unsigned)(double)nondet_unsigned() * 2654435761u == 12345671; }
static struct slot { pthread_mutex_t lock; int value; } slots[2];
static struct slot *step(unsigned index, struct slot *other) {
  pthread_mutex_lock(&slots[index].lock);
  if (other) other->value = 1;
  pthread_mutex_unlock(&slots[index].lock);
  return &slots[index];
}
static void *work(void *argument) {
  unsigned index = nondet_unsigned() & 1;
  if (is_rare()) step(1 - index, step(index, 0));
  return argument;
}
int main(void) {
  pthread_t id;
  pthread_create(&id, 0, work, 0);
  unsigned index = nondet_unsigned() & 1;
  pthread_mutex_lock(&slots[index].lock);
  slots[index].value = 2;
  pthread_mutex_unlock(&slots[index].lock);
  pthread_join(id, 0);
}
