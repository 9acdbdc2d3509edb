// SPDX-License-Identifier: Apache-2.0
// The sum overflows in an iteration that is not the last.

int main(void) {
  int total = 2147483000;
  for (int day = 0; day < 6; day++) total += 200;
  return 0;
}
