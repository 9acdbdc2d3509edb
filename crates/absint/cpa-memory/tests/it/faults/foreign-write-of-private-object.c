// A function without a body hands back an address, and a callee changes its object.
void keep(const int *);
int *fetch(void);
void finish(void) { *fetch() = 1; }
int main(void) {
  int *cell = calloc(1, sizeof *cell);
  if (!cell) return 1;
  keep(cell);
  finish();
  return 1 / (*cell != 1); // FAULT
}
