// Where no guard holds a pointer to its member array, a store may reach the next member.
struct state { char title[16]; int kind; } by_number, by_structure, by_bytes;
int table[2];
int main(void) {
  char *title = by_number.title, *plain = (char *)(uintptr_t)title;
  plain[16] = 9;
  title = by_structure.title;
  ((struct state *)title)->kind = 9;
  memset(&by_bytes, 9, sizeof by_bytes);
  switch (nondet_int()) {
  case 0: return table[by_number.kind]; // ALARM
  case 1: return table[by_structure.kind]; // ALARM
  default: return table[by_bytes.kind]; // ALARM
  }
}
