// SPDX-License-Identifier: Apache-2.0
// The shift count grows beyond the width.

int main(void) {
  unsigned mask = 0;
  for (unsigned bit = 0; bit <= 40; bit += 8) mask |= 1u << bit;
  return 0;
}
