// Two long moves lead back into the object.
char window[8], table[2];
int main(void) {
  size_t first = 0x7ffffffffffffffe;
  char *base = window - first;
  char *p = nondet_int() ? window : &base[first + 5];
  *p = 9; // ALARM
  return table[window[5]]; // ALARM
}
