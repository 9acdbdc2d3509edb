int main(void) {
  char *bytes = malloc(1024);
  if (!bytes) return 0;
  *(long *)(bytes + 8 * (nondet_int() & 63)) = 1; // MUTANT: 8 => 4
  free(bytes);
}
