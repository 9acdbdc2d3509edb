// expect: FALSE
// It is a model that calls this function, but no helper of the models is called.
#include <assert.h>
#include <signal.h>
#include <stdlib.h>
static volatile sig_atomic_t flag;
static void handle(int number) { flag = 1; }
static int __begin_atomic(const void *left, const void *right) { return 0; }
int main(void) {
  int numbers[2] = {0, 0};
  signal(SIGINT, handle);
  if (!bsearch(numbers, numbers, 2, sizeof(int), __begin_atomic)) return 0;
  flag = 0;
  assert(flag == 0);
}
