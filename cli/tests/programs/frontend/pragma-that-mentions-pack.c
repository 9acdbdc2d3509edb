// expect: TRUE
#include <assert.h>
#pragma GCC diagnostic ignored "-Wpacked"
#pragma pack(push, /* bytes */ 1)
struct tight { char c; int i; };
#pragma pack(pop)
struct loose { char c; int i; };
int main(void) { assert(sizeof(struct tight) == 5 && sizeof(struct loose) == 8); }
