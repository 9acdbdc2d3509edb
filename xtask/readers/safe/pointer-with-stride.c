// SPDX-License-Identifier: Apache-2.0
// A pointer moves by two elements.
static short samples[50];

int main(void) {
  short *end = samples + 50;
  for (short *at = samples; at < end; at += 2) at[1] = at[0];
  return 0;
}
