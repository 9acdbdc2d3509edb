// SPDX-License-Identifier: Apache-2.0
// The last iteration writes behind the array.

int main(void) {
  int marks[5];
  for (int i = 0; i <= 5; i++) marks[i] = i;
  return 0;
}
