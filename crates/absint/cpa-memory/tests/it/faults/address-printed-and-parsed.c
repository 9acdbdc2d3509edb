int snprintf(char *, size_t, const char *, ...); unsigned long strtoul(const char *, char **, int);
static int position, table[4];
int main(void) {
  char text[32];
  snprintf(text, sizeof text, "%p", (void *)&position);
  *(int *)strtoul(text, 0, 16) = 9;
  return table[position]; // FAULT
}
