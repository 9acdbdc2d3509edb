// The last word of the source is only in a cell when the second copy begins.
int main(void) {
  char *from = calloc(400, 1), *to = realloc(malloc(1), 400);
  int length = nondet_int();
  if (!from || !to || length < 0 || length >= 399) return 0;
  memset(from, 'a', length + 1);
  if (from[length] == 3) nondet_int();
  memcpy(to, from, 400);
  *(int *)(from + 396) = -1;
  memcpy(to, from, 400);
  return strlen(to); // FAULT
}
