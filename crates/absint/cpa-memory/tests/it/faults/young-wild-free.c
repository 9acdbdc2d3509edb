// A pointer that is new or a number may free an older object.
unsigned rounds; // The paths are joined at the loops that count them.
uintptr_t hidden; int *slot;
void f(int c) {
  slot = malloc(4); if (!slot) exit(0);
  if (c) slot = (int *)(hidden ^ 1);
  for (int i = 0; i < 3; i++) rounds++;
  free(slot);
}
int main(void) {
  int *q = malloc(4); if (!q) return 0;
  hidden = (uintptr_t)q ^ 1;
  f(nondet_int());
  *q = 1; // FAULT
  return 0;
}
