// options: out-of-bounds-read
// Only the second store may go to poisoned memory.
void __asan_poison_memory_region(void *, unsigned long);
char pool[8], other[1];
int main(void) { __asan_poison_memory_region(pool, 8); *other = 1; *pool = 2; }
