// The block ends on both ways out of its function, whichever variable has its address.
char *kept;
void keep(int size) {
  if (size < 1) return;
  kept = __builtin_alloca(size);
}
int main(void) { keep(4); }
