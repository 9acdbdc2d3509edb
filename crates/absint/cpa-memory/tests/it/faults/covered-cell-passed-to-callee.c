// `h->p` and `A.p` may be the same field, so `x` and `y` may be the same object.
struct s { char *p; };
struct s A, B, *tab[2] = { &A, &B };
int sink;
void f(struct s *h, char *x, char *y, int n) {
  for (int i = 0; i < n; i++) for (int j = 0; j < n; j++) sink ^= 1;
  for (int i = 0; i < n; i++) sink ^= 1;
  sink = B.p != 0;
  free(x);
  *y = 1; // FAULT
}
int main(void) {
  A.p = malloc(4); B.p = malloc(4);
  if (!A.p || !B.p) exit(1);
  struct s *h = tab[nondet_int() & 1];
  char *y = h->p, *x = A.p;
  f(h, x, y, nondet_int());
}
