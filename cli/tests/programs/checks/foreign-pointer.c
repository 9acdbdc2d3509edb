// expect: UNKNOWN
// output: unknown [unknown-pointer]
int *get(void);
int main(void) {
  int *p = get();
  return p ? *p : 0;
}
