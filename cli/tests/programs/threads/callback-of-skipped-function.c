// expect: TRUE
// run: --undefined-functions skip --list-open
// output: blocked [out-of-bounds-write] `table[index]`
// output: it may be cut off by the operation at callback-of-skipped-function.c:10:
int table[4];
static void set(unsigned index) { table[index] = 1; }
void for_each(void (*)(unsigned));

int main(void) {
  for_each(set);
}
