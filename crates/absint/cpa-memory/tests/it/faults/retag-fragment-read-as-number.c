// The tag changes after half of a pointer has been read as a number.
struct v { struct v *next; int tag; union { long n; char *p; int h; } as; } *list;
int arr[8]; char buf[8];
void make(void) { struct v *s = calloc(1, sizeof *s); if (!s) exit(1); s->next = list; list = s; }
int main(void) {
  while (nondet_int()) make();
  for (struct v *s = list; s; s = s->next) { s->tag = 1; s->as.p = buf; }
  for (struct v *s = list; s; s = s->next) if (nondet_int()) { s->tag = 0; s->as.n = 5; }
  for (struct v *s = list; s; s = s->next) if (s->tag == 1 && s->as.h) s->tag = 2;
  for (struct v *s = list; s; s = s->next) if (s->tag == 2) arr[s->as.h] = 0; // FAULT
}
