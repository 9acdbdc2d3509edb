// expect: UNKNOWN
// run: --steplimit 300M
// output: does `queue` require `size <= 65535`?
// output: does `rename_to` require `strlen(name) <= 65535`?
#include <string.h>
static unsigned char frame[64 * 1024];
static char title[70000];
void rename_to(const char *name) { strcpy(title, name); }
void queue(const unsigned char *data, size_t size) { memcpy(frame, data, size); }
