// expect: FALSE
#include <assert.h>
unsigned minus_one(void);
int main(void) { assert(minus_one() < 1); }
