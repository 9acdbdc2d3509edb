// expect: UNKNOWN
// output: unchecked-assembly
int main(void) {
  char from[8] = "", to[4], *source = from, *target = to;
  unsigned long count = sizeof from;
  __asm__ volatile("rep movsb" : "+D"(target), "+S"(source), "+c"(count) : : "memory");
}
