// expect: UNKNOWN
// run: --64 --steplimit 200M --list-open
// output: poisoned-pool.c:12:10: unknown [unsupported]
// no-output: poisoned-pool.c:10:3: unknown
void __asan_poison_memory_region(void *, unsigned long);
static char pool[64];
static void release(char *block) { __asan_poison_memory_region(block, 16); }
int main(void) {
  char *block = pool + 16;
  block[0] = 1;
  release(block);
  return block[0];
}
