// The distance of two objects leads from one to the other, even if a test has bounded it.
int x, y, table[2];
int main(void) {
  uintptr_t distance = (uintptr_t)&y - (uintptr_t)&x;
  if (distance < 64) *(int *)((uintptr_t)&x + distance) = 9; // ALARM
  return table[y]; // ALARM
}
