// SPDX-License-Identifier: Apache-2.0
// An early iteration clears a pointer.

int main(void) {
  int slot = 0, *current = &slot;
  for (int i = 0; i < 4; i++)
    if (i == 1) current = 0;
  *current = 1;
  return 0;
}
