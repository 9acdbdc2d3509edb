// An access to one member does not show that the object has room for the next one.
struct pair { long first, second; } *pairs[2];
static void *allocate(size_t size) { void *p = malloc(size); if (!p) exit(1); return p; }
int main(void) {
  struct pair *new = allocate(nondet_int() & 31);
  pairs[nondet_int() & 1] = new;
  new->first = 1; // ALARM
  new->second = 2; // ALARM
  struct pair *old = pairs[nondet_int() & 1];
  old->first = 3; // ALARM
  old->second = 4; // ALARM
}
