// A pointer keeps the bounds of its member array in a variable, in a parameter and in a call of the library.
int snprintf(char *, size_t, const char *, ...);
char *strchr(const char *, int);
struct state { char title[16]; int kind; } state, states[4];
int table[2];
static void put(char *text, int at) { text[at] = 9; } // ALARM
int main(void) {
  char *at = state.title;
  while (nondet_int()) *at++ = 9; // ALARM
  at = states[nondet_int() & 3].title;
  put(at, nondet_int() & 63);
  memset(state.title + 1, 9, nondet_int() & 63); // ALARM
  snprintf(at, nondet_int() & 63, "%d", nondet_int()); // ALARM
  at = strchr(state.title, 9); // ALARM
  if (at) at[nondet_int() & 63] = 9; // ALARM
  states[nondet_int() & 3].title[nondet_int() & 15] = 9;
  return table[state.kind] + table[states[nondet_int() & 3].kind];
}
