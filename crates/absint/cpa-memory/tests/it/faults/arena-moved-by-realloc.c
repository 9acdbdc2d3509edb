// `realloc` copies an arena with the contents of its blocks.
int table[4];
char *arena; size_t used;
void *allocate(size_t size) {
  if (size > 256 - used) return 0;
  void *block = arena + used;
  used += size;
  return block;
}
int main(void) {
  if (!(arena = calloc(256, 1))) return 0;
  long *block = allocate(8); if (!block) return 0;
  *block = 9;
  long *moved = realloc(arena, 512); if (!moved) return 0;
  return table[moved[0]]; // FAULT
}
