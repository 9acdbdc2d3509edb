// SPDX-License-Identifier: Apache-2.0
// A second index stays behind the first.
extern char text[500];

int main(void) {
  int kept = 0;
  for (int i = 0; i < 500; i++)
    if (text[i] != ' ') text[kept++] = text[i];
  return 0;
}
