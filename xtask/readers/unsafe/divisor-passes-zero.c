// SPDX-License-Identifier: Apache-2.0
// The divisor is zero in one iteration in the middle.

int main(void) {
  int share = 0;
  for (int parts = -2; parts < 3; parts++) share = 60 / parts;
  return 0;
}
