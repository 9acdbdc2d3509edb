// expect: FALSE
// run: --64 -DTEST=(*p&0x60)==0
// run: --64 -DTEST=(*p&0x60)!=0x40
// run: --64 -DTEST=(*p|32)==32
// run: --64 -DTEST=(*p^1)
// run: --64 -DTEST=(*p^-2)<0
// run: --64 -DTEST=(unsigned)(*p|-16)>100
// run: --64 -DTEST=(*p&255)>>6!=2
// output: out-of-bounds read
// Each test lets 0 pass.
#include <stdlib.h>
size_t nondet_size_t(void);

int main(void) {
  size_t size = nondet_size_t();
  if (size == 0 || size > 1000000) return 0;
  char *text = malloc(size);
  if (!text) return 0;
  text[size - 1] = 0;
  const char *p = text;
  while (TEST) p++;
  return 0;
}
