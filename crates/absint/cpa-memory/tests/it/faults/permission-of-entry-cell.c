// The callee copies the pointer from a global, so the caller does not have the only one.
char *seen, *keep, *first;
int sink;
void f(char *a, int n) {
  for (int i = 0; i < n; i++) for (int j = 0; j < n; j++) sink ^= 1;
  for (int i = 0; i < n; i++) sink ^= 1;
  keep = seen;
  sink = *a;
}
void g(int n) {
  for (int i = 0; i < n; i++) for (int j = 0; j < n; j++) sink ^= 1;
  for (int i = 0; i < n; i++) sink ^= 1;
  sink = first != seen;
}
int main(void) {
  char *other = calloc(4 + (nondet_int() & 1), 1), *p = calloc(4 + (nondet_int() & 1), 1);
  if (!other || !p) exit(1);
  first = other; seen = other;
  g(nondet_int());
  seen = 0;
  f(other, nondet_int());
  seen = p;
  f(p, nondet_int());
  free(p);
  return keep ? *keep : 0; // FAULT
}
