// expect: UNKNOWN
// run: --preset bmc-sat --function to_free
// run: --preset bmc-sat --function from_malloc
// run: --preset bmc-sat --function resized
// run: --preset bmc-sat --function reused
// output: unchecked
#include <stdlib.h>
void give(void *);
__attribute__((malloc, malloc(give), alloc_size(1))) void *take(size_t);
__attribute__((alloc_size(2))) void *resize(void *, size_t);
__attribute__((alloc_size(1), returns_nonnull)) char *scratch(size_t);

void to_free(void) { free(take(4)); }
void from_malloc(void) { give(malloc(4)); }
void resized(void) { char *p = malloc(4); resize(p, 8); free(p); }
int reused(void) { char *p = scratch(1); *p = 1; *scratch(1) = 0; return 1 / *p; }
