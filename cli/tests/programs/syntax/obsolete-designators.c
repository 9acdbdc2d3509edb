// expect: TRUE
#include <assert.h>
int table[][2] = {[1] {[1] 2}, [0][1] = 3};
int main(void) { assert(table[1][1] == 2 && table[0][1] == 3); }
