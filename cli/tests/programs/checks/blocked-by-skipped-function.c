// expect: UNKNOWN
// run: --undefined-functions skip --list-open
// output: blocked [out-of-bounds-read] `table[count]`
// output: the effect of a skipped function
void fill(int *);
int table[4];
int main(void) {
  int count = 0;
  fill(&count);
  if (count > 0)
    return table[count];
  return 0;
}
