int printf(const char *, ...); long read(int, void *, size_t);
unsigned long strtoul(const char *, char **, int);
static int position, table[4];
int main(void) {
  char text[32] = {0};
  printf("%p\n", (void *)&position);
  read(0, text, 31);
  *(int *)strtoul(text, 0, 16) = 9;
  return table[position]; // FAULT
}
