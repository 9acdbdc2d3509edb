// expect: FALSE
// run: --stop-on-fail
void get(int **);
int main(void) {
  int x = 0, *p = &x;
  get(&p);
  return *p;
}
