// expect: FALSE
// output: memcpy(packet
#include <stddef.h>
int trailer(const unsigned char *packet, size_t size) { return size > 2 && packet[0] == 7 ? packet[packet[1]] : 0; }
