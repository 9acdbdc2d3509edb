// A pointer keeps the bounds of its member array in a variable, in memory and in a call of the library.
int snprintf(char *, size_t, const char *, ...);
char *strchr(const char *, int);
struct state { char title[16]; int kind; } state, states[4];
struct { char *at; } cursor;
int table[2];
int main(void) {
  char *at = state.title;
  while (nondet_int()) *at++ = 9; // ALARM
  cursor.at = states[nondet_int() & 3].title;
  cursor.at[nondet_int() & 63] = 9; // ALARM
  memset(state.title + 1, 9, nondet_int() & 63); // ALARM
  snprintf(cursor.at, nondet_int() & 63, "%d", nondet_int()); // ALARM
  if ((at = strchr(state.title, '%'))) memmove(at, at + 1, strlen(at)); // ALARM
  states[nondet_int() & 3].title[nondet_int() & 15] = 9;
  return table[state.kind] + table[states[nondet_int() & 3].kind];
}
