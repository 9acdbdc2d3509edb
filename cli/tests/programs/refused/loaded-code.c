// expect: UNKNOWN
// run: --verbose
// output: call of 'dlopen'
// output: proved [out-of-bounds-read] `table[own]`
// no-output: proved [out-of-bounds-read] `table[count]`
// no-output: proved [out-of-bounds-read] `table[sum]`
// no-output: proved [out-of-bounds-read] `table[index]`
// no-output: proved [out-of-bounds-read] `table[last]`
// no-output: unreachable [
#include <dlfcn.h>
#include <unistd.h>
int count;
static int table[4], own, sum, last, seen;
void add(void) { sum = 5; }
int get(int index) { return table[index]; }
__attribute__((destructor)) static void destructor(void) { seen = table[last]; }
int main(void) {
  own = 1;
  get(0);
  dlopen("./plugin.so", RTLD_NOW);
  last = 9;
  sleep(1);
  last = 0;
  return table[own] ^ table[count] ^ table[sum];
}
