// A pointer that is turned into an offset may be null.
char image[8];
int main(void) {
  char *link = image;
  int divisor = 1;
  link -= (unsigned long)image;
  if (!link) divisor = 0;
  return 8 / divisor; // FAULT
}
