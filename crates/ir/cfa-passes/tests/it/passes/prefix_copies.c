// The copy in `realloc` becomes a load and a store of the only cell in use.
void *malloc(unsigned), *realloc(void *, unsigned);
int main(void) { int *old = malloc(4); *old = 1; return *(int *)realloc(old, 8); }
