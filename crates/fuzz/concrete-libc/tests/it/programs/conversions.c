#include <math.h>
#include <stdio.h>

int main(void) {
  double values[] = {-1, -200.5, 300, 70000, 3e9, -3e9, 5e9, 1e19, -1e19, 1e30, -INFINITY, NAN};
  for (int i = 0; i < sizeof values / sizeof *values; i++) {
    double value = values[i];
    float narrow = value;
    printf("%d %d %d %ld\n", (signed char)value, (short)value, (int)value, (long)value);
    printf("%u %u %u\n", (unsigned char)value, (unsigned short)value, (unsigned)value);
    printf("%u %d %u\n", (unsigned char)narrow, (int)narrow, (unsigned)narrow);
    if (value < 1e20) printf("%lu %lu\n", (unsigned long)value, (unsigned long)narrow);
  }
}
