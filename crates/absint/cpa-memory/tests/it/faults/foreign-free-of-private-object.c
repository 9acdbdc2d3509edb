// A function without a body hands back an address, and a callee frees its object.
void keep(const int *);
int *fetch(void);
void finish(void) { free(fetch()); }
int main(void) {
  int *cell = calloc(1, sizeof *cell);
  if (!cell) return 1;
  keep(cell);
  finish();
  return *cell; // FAULT
}
