// expect: FALSE
// output: a command-line argument of 1 byte
// no-output: allocated here
#include <string.h>
int main(int argc, char **argv) { return argc > 1 && argv[1][strlen(argv[1]) - 1] == '/'; }
