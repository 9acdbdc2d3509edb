// expect: FALSE
// run: --checks assertions
#include <assert.h>
int main(int argc, char **argv) { if (argc == 1) { argv[0] = 0; assert(argv[0]); } }
