// expect: FALSE
// run: --checks leaks --stop-on-fail
// output: memory leak
#include <stdlib.h>
void serve(void);
void reply(void) {
  malloc(1);
  serve();
}
void serve(void) { reply(); }
int main(void) { serve(); }
