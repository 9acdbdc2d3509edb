int main(void) {
  char **items = 0;
  size_t count = 0;
  while (count < 100000 && nondet_int()) {
    char **larger = realloc(items, (count + 1) * sizeof *items);
    if (!larger) break;
    items = larger;
    items[count] = malloc(4); // MUTANT: malloc(4) => count > 99 ? items[0] : malloc(4)
    if (items[count]) count++;
  }
  for (size_t i = 0; i < count; i++) // MUTANT: i = 0 => i = 1
    free(items[i]);
  free(items);
}
