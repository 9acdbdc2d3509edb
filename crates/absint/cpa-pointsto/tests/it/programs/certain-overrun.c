// The code after an access that always leaves its object is analysed.
char name[8];
int table[2];
int main(void) {
  memset(name, 0, 9); // ALARM
  table[nondet_int() & 1] = 1;
  char *end = name + 8;
  int last = *end; // ALARM
  return table[last]; // ALARM
}
