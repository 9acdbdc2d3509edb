// expect: UNKNOWN
// run: --64 --steplimit 300M
// output: the number of bytes that 'strtol' reads in a member array without a terminator
// The number is no string, but its conversion ends at the space. Readers of archives rely on that.
#include <stdlib.h>
struct header { char size[4], magic[2]; int rest; } header = {"12  ", "`\n"};
int main(void) { return strtol(header.size, NULL, 10); }
