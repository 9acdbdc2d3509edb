// The store to the lowest byte moves the pointer to the start of its array.
_Alignas(256) char divisors[256] = {1, 1};
int main(void) {
  char *cursor = divisors + 1;
  *(char *)&cursor = 0;
  *cursor = 0;
  return 8 / divisors[0]; // FAULT
}
