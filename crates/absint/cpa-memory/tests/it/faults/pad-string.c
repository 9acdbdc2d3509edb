// A fill of the rest of a buffer may be empty, and then leaves its last byte.
char buf[8];
int main(void) {
  int n = nondet_int(); if (n < 0 || n > 8) return 0;
  for (int i = 0; i < n; i++) buf[i] = 'x';
  memset(buf + n, 0, 8 - n);
  return strlen(buf); // FAULT
}
