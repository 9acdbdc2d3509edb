// Nothing reads `argv`, so its null pointer is not stored. The first store of 0 is the program's own.
int divisor = 1;
int main(int argc, char **argv) {
  *(char *)&divisor = 0;
  return 8 / divisor; // FAULT
}
