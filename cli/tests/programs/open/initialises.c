// expect: TRUE
// run: --checks all
// output: initialises the objects
void get(int *);
int main(void) {
  int x;
  get(&x);
  return x > 0;
}
