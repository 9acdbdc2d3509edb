// A copy may overwrite the end of the string to which a copied pointer points.
struct S { char *p; char buf[200]; } b;
int main(void) {
  struct S *a = malloc(sizeof *a); if (!a) return 0;
  a->buf[3] = 0;
  memset(b.buf, 'x', 200); b.p = a->buf;
  memmove(a, &b, sizeof b);
  return strlen(a->p); // FAULT
}
