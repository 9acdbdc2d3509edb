// expect: UNKNOWN
// run: --64
// output: which a library may define
// A library may define the object, or not.
#include <assert.h>
extern int __version_of_module __attribute__((weak));
int main(void) { assert(!&__version_of_module); }
