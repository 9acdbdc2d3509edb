// expect: FALSE
#include <assert.h>
void get(int *);
int main(void) {
  int a[100] = {0};
  get(a + 1);
  for (int i = 98; i < 100; i++) assert(a[i] == 0);
}
