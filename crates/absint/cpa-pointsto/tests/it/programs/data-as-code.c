// A call through a union's other member is undefined, unless the program makes data executable.
int mprotect(void *, size_t, int);
union { const char *text; int (*test)(void); } entries[2] = {{.text = "magic"}, {.test = nondet_int}};
int apart, *kept = &apart, table[2];
int main(void) {
  char *page = malloc(4096);
  if (!page) return 1;
  mprotect(page, 4096, 1); // ALARM
  entries[nondet_int() & 1].test();
  return table[*kept];
}
