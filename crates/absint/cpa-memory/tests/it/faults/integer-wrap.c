// Integer arithmetic on addresses wraps around.
int a[2], z[1];
int main(void) {
  uintptr_t x = (uintptr_t)a;
  uintptr_t y = x + 0x8000000000000000u;
  y = y + 0x8000000000000000u;
  z[0] = x != y;
  return 10 / z[0]; // FAULT
}
