// A store to memory that no object describes says nothing about a store after `mprotect`.
unsigned long __VERIFIER_nondet_ulong(void);
int mprotect(void *, size_t, int);
int main(void) {
  char *page = (char *)(__VERIFIER_nondet_ulong() * 4096);
  page[0] = 1; // ALARM
  mprotect(page, 4096, 1); // ALARM
  *page = 2; // ALARM
}
