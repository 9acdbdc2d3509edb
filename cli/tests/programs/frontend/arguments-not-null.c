// expect: TRUE
// run: --checks assertions
#include <assert.h>
int main(int argc, char **argv) { assert(argc < 9 || argv[argc - 2]); }
