// expect: UNKNOWN
// run: --preset predicate
// output: could not be confirmed
void get(int **);
int main(void) {
  int x = 0, *p = &x;
  get(&p);
  return *p;
}
