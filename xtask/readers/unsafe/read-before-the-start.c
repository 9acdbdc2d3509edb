// SPDX-License-Identifier: Apache-2.0
// The last iteration reads before the array.

int main(void) {
  unsigned digits[4] = {1, 2, 3, 4}, sum = 0;
  for (int i = 3; i >= -1; i--) sum += digits[i];
  if (sum == 0) return 1;
  return 0;
}
