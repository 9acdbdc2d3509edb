// expect: UNKNOWN
// output: pointer whose object is unknown
int *get(void);
int main(void) {
  int *p = get();
  return p ? *p : 0;
}
