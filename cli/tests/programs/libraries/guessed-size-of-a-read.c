// expect: UNKNOWN
// run: --64 --steplimit 300M
// output: must `dest` of `fill` have
// The size of `dest` is only a guess, so a read that may exceed it is no violation.
#include <unistd.h>
long fill(int fd, unsigned char *dest) { return read(fd, dest, 1000); }
