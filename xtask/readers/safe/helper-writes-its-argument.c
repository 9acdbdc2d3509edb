// SPDX-License-Identifier: Apache-2.0
// A called function writes through its parameter.
static int cells[500];
/*@ requires \valid(cell); */
static void clear(int *cell) { *cell = 0; }

int main(void) {
  for (int i = 0; i < 500; i++) clear(&cells[i]);
  return 0;
}
