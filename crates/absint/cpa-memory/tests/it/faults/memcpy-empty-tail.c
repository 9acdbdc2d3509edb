// A copy that starts at the end of its object is empty.
int a[2] = {7, 7}, s[2]; int t[2];
int main(void) {
  int n = nondet_int(); if (n < 0 || n > 2) return 0;
  memcpy(a + n, s, (2 - n) * sizeof(int));
  return t[a[1]]; // FAULT
}
