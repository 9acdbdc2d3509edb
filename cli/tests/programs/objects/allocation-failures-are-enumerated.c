// expect: TRUE
// run: --preset execution --checks default,leaks
#include <stdlib.h>
static int sum(int n) {
  int *all = calloc(n, sizeof *all), total = 0;
  if (!all) return 0;
  for (int i = 1; i < n; i++) total += all[i] = all[i - 1] + 1;
  free(all);
  return total;
}
int main(void) { return sum(100) + sum(200) + sum(300); }
