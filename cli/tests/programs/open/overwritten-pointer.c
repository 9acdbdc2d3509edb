// expect: UNKNOWN
// run: --preset predicate
// output: use of a pointer whose object is unknown
void get(int **);
int main(void) {
  int x = 0, *p = &x;
  get(&p);
  return *p;
}
