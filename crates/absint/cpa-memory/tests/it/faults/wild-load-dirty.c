// A load through a number reads the caller's dirty cells.
int *box[1];
void f(uintptr_t a) { free(*(int **)(a ^ 1)); }
int main(void) {
  uintptr_t a = (uintptr_t)box ^ 1;
  f(a);
  int *q = malloc(4); if (!q) return 0;
  box[0] = q;
  f(a);
  *q = 1; // FAULT
  return 0;
}
