// SPDX-License-Identifier: Apache-2.0
// Comparisons for order reveal an address bit by bit.
int x = 1;
int main(void) {
  uintptr_t guess = 0;
  for (int bit = 63; bit >= 0; bit--)
    if ((guess | 1ul << bit) <= (uintptr_t)&x) guess |= 1ul << bit;
  *(int *)guess = 0;
  return 1 / x; // FAULT
}
