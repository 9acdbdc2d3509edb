// expect: TRUE
// run: --undefined-functions skip --list-open
// output: blocked [out-of-bounds-read] `table[count]`
// output: it may be cut off by the operation at blocked-by-skipped-function.c:9:
void fill(int *);
int table[4];
int main(void) {
  int count = 0;
  fill(&count);
  if (count > 0)
    return table[count];
  return 0;
}
