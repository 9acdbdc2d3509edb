// `a->p` and `b->p` may be the same field, which then holds the displaced pointer.
struct s { char *p; };
struct s A, B, *tab[2] = { &A, &B };
int main(void) {
  A.p = calloc(4, 1); B.p = calloc(4, 1);
  if (!A.p || !B.p) exit(1);
  struct s *a = tab[nondet_int() & 1], *b = tab[nondet_int() & 1];
  a->p = b->p + 4;
  return *b->p; // FAULT
}
